import { onTestFinished, vi } from 'vitest';
import type { EngineSettings } from '../../../src/config/config.ts';
import { ChainError } from '../../../src/errors/chain-error.ts';
import type { LoadedGenesis } from '../../../src/ledger/index.ts';
import type { Mesh, MeshOptions } from '../../../src/net/index.ts';
import { ConsensusHost } from '../../../src/replica/host.ts';
import { realWorld, type HostOptions, type HostWorld } from '../../../src/replica/host-options.ts';
import type { Signer } from '../../../src/ports/crypto.ts';
import type { PeerHandlers } from '../../../src/ports/network.ts';
import { openDatabase } from '../../../src/db/index.ts';
import type { ValidatorId } from '../../../src/types/brand.ts';
import { quietLogger, quietMetrics } from '../../sim/world/quiet.ts';
import { alone, signerOf, validatorOf, type TestChain } from '../state-machine/test-chain.ts';
import { temporaryFolder } from './snapshot/snapshot-fixture.ts';

const nobody: Mesh['request'] = (to) =>
  Promise.reject(new ChainError('NET_UNREACHABLE', { peer: to, detail: 'nobody is there' }));

interface Options {
  readonly chain?: TestChain;
  readonly engine?: EngineSettings;
  readonly connected?: readonly ValidatorId[];
  readonly vote?: Signer;
  readonly world?: Partial<HostWorld>;
}

/** One of four nodes on a disk of this machine; the test plays its peers, which answer its requests with `request`. */
export async function hosted(
  dir = temporaryFolder(),
  request = nobody,
  { chain = alone(), engine, connected = [], vote = signerOf('alpha vote'), world }: Options = {},
) {
  const genesis = { genesis: chain.genesis, hash: chain.app.genesisHash } as LoadedGenesis;
  const dropped: string[] = [];
  const fatal = vi.fn<(error: unknown) => void>();
  let handlers: PeerHandlers | undefined;
  const createMesh = (options: MeshOptions): Mesh => {
    ({ handlers } = options);
    return {
      address: '',
      send: () => undefined,
      broadcast: () => undefined,
      request,
      connected: () => connected,
      setPeers: () => undefined,
      drop: (_peer, why) => dropped.push(why),
      start: () => Promise.resolve(),
      stop: () => Promise.resolve(),
      probe: () => new Map(),
      stats: () => ({}) as ReturnType<Mesh['stats']>,
    };
  };
  const host = await ConsensusHost.open({
    config: {
      dataDir: dir,
      peer: { listen: '127.0.0.1:0' },
      catchUp: { snapshotFromBlocks: 5_000 },
      engine,
    } as HostOptions['config'],
    genesis,
    self: validatorOf('alpha'),
    identity: {
      vote,
      voteSeed: new Uint8Array(32),
      checkpoint: { of: () => undefined },
      peer: { key: '', cert: '' },
    },
    metrics: quietMetrics,
    log: quietLogger,
    onCommitted: () => undefined,
    onEvidence: () => undefined,
    onEpoch: async () => undefined,
    serve: async () => new Uint8Array(),
    fatal,
    // A node with existing data: an empty one takes part only when it knows the height of the others.
    world: {
      ...realWorld,
      createMesh,
      openDatabase: (path, options) => openDatabase(path, { chain: options.chain }),
      ...world,
    },
  });
  let stopped: Promise<void> | undefined;
  const stop = (): Promise<void> => (stopped ??= host.stop());
  onTestFinished(stop);
  await host.start();
  return { dir, chain, host, stop, handlers: handlers!, dropped, fatal };
}
