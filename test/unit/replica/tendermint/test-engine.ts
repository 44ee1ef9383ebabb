import { onTestFinished } from 'vitest';
import { initialState } from '../../../../src/consensus/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import type { WriteAheadLog } from '../../../../src/ports/log-file.ts';
import type { PeerNetwork } from '../../../../src/ports/network.ts';
import { CommitPipeline } from '../../../../src/replica/blocks/commit-pipeline.ts';
import { BlockApplier } from '../../../../src/replica/ordering/block-applier.ts';
import { Mempool } from '../../../../src/replica/pool/mempool.ts';
import { BlockExchange } from '../../../../src/replica/tendermint/block-exchange.ts';
import { Engine } from '../../../../src/replica/tendermint/engine.ts';
import type { CommittedBlock } from '../../../../src/db/index.ts';
import type { ValidatorId } from '../../../../src/types/brand.ts';
import type { Certificate } from '../../../../src/types/chain.ts';
import { quietLogger } from '../../../sim/world/quiet.ts';
import { signerOf, type TestChain } from '../../state-machine/test-chain.ts';

const { sha256, verifyEd25519 } = nativeBackend;
const ignore = (): void => undefined;

interface Options {
  readonly chain: TestChain;
  readonly self: ValidatorId;
  readonly network: PeerNetwork;
  /** Default: true. */
  readonly signs?: boolean;
  /** Default for both: a write is durable at once. */
  readonly append?: WriteAheadLog['append'];
  readonly commitBlock?: (block: CommittedBlock) => Promise<void>;
  readonly lastCertificate?: Certificate | null;
}

/** An engine with its applier, not started yet. `reported`: heights of committed blocks; `wanted`: heights that it wants to catch up to. */
export function testEngine(options: Options) {
  const { chain, self, network, signs = true, lastCertificate = null } = options;
  const { append = async () => undefined, commitBlock = async () => undefined } = options;
  const { app } = chain;
  const signer = signerOf(`${self} vote`);
  const sign = (message: Uint8Array): Uint8Array => signer.sign(message);
  const mempool = new Mempool();
  const reported: number[] = [];
  const wanted: number[] = [];
  const state = initialState({ chain: app.genesisHash, sign: signs ? sign : null });
  const applier = new BlockApplier({
    app,
    pipeline: new CommitPipeline({ commitBlock }, ignore, ignore),
    mempool,
    lastCertificate,
    onApplied: (executed) => engine.blockApplied(executed),
    onSynced: (certificate) => engine.syncedBlock(certificate),
    onCommitted: ({ block }) => reported.push(block.header.height),
  });
  const wal = { append, truncateBefore: async () => undefined, close: async () => undefined };
  const height = (): number => app.info().height;
  const engine: Engine = new Engine({
    chain: app.genesisHash,
    self,
    voteKey: signer.publicKey,
    sign,
    verify: verifyEd25519,
    sha256,
    app,
    applier,
    mempool,
    network,
    state,
    consensusLog: { wal, records: [], openBlocks: [], position: null, fenceReason: '' },
    exchange: new BlockExchange({ network, mempool, sha256, height, lastBlock: () => undefined, warn: ignore }),
    decided: () => undefined,
    isFencedAt: () => false,
    ordersHeight: () => true,
    storedFork: null,
    now: () => chain.nowMs,
    log: quietLogger,
    metrics: { decided: ignore, refusedMessage: ignore },
    onEvidence: ignore,
    onDuplicateSigner: ignore,
    onSyncWanted: (target) => wanted.push(target),
    onHalt: ignore,
    fatal: (error) => {
      throw error;
    },
  });
  onTestFinished(() => engine.stop());
  return { engine, applier, mempool, state, reported, wanted };
}
