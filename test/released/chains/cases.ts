import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliDecompressSync } from 'node:zlib';
import { signBytes } from '../../../src/consensus/sign-bytes.ts';
import { nativeBackend } from '../../../src/crypto/index.ts';
import { createApplication } from '../../../src/state-machine/application.ts';
import type { Hash, Height, Round, ValidatorId } from '../../../src/types/brand.ts';
import type { Genesis } from '../../../src/types/chain.ts';
import { MemorySource } from '../../unit/state-machine/memory-source.ts';

/** The envelope of a transaction. Its payload is decoded, because base64 hardly compresses. */
type StoredTx = readonly [before: string, payload: string, after: string];

/** What a proposer was given. It lacks the signatures of the certificate, which execution does not read, and which would double the file. */
interface Input {
  readonly timeMs: number;
  readonly proposer: ValidatorId;
  /** The positions of the validators that signed the block before. */
  readonly signers: readonly number[];
  /** Also those that it left out. */
  readonly txs: readonly StoredTx[];
  /** The first digits of the resulting app hash; all of them for the last block. */
  readonly appHash: string;
}

/** A short chain that reaches some branches of the rules. */
export interface Case {
  readonly name: string;
  readonly genesis: Genesis;
  readonly blocks: readonly Input[];
}

const ZERO_HASH = '0'.repeat(64) as Hash;

export function readCases(name: string): readonly Case[] {
  const text = brotliDecompressSync(readFileSync(join(import.meta.dirname, `${name}.json.br`))).toString();
  return JSON.parse(text) as readonly Case[];
}

const bytesOf = ([before, payload, after]: StoredTx): Uint8Array =>
  new TextEncoder().encode(before + Buffer.from(payload).toString('base64') + after);

/** Executes the blocks as their proposer did. Describes the first one whose app hash is not the recorded one, if there is any. */
export function replayCase({ name, genesis, blocks }: Case): string | undefined {
  const source = new MemorySource();
  const app = createApplication({ genesis, backend: nativeBackend, source, precommitBytes: signBytes });
  for (const { timeMs, proposer, signers, txs, appHash } of blocks) {
    const { height, blockId } = app.info();
    const signatures = signers.map((validator) => ({ validator, signature: new Uint8Array() }));
    const executed = app.prepareProposal({
      height: (height + 1) as Height,
      proposer,
      timeMs,
      previous: blockId,
      lastCertificate: height === 0 ? null : { height, round: 0 as Round, blockId, signatures },
      lastCertificateHash: ZERO_HASH,
      txs: txs.map(bytesOf),
    });
    const { header } = executed.block;
    if (!header.appHash.startsWith(appHash)) {
      const results = executed.txs.map(({ result }, i) =>
        [app.kindOf(executed.block.txs[i] as Uint8Array), result.decision, result.grant?.name ?? result.code].join(' '),
      );
      return (
        `block ${header.height} (version ${header.appVersion}, case "${name}"): its app hash is another one; ` +
        `of ${txs.length} transactions, it now has [${results.join(', ')}]`
      );
    }
    source.write(executed.writes);
    app.commit(executed);
  }
  return undefined;
}
