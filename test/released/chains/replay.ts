import { signBytes } from '../../../src/consensus/sign-bytes.ts';
import { nativeBackend } from '../../../src/crypto/index.ts';
import { createApplication } from '../../../src/state-machine/application.ts';
import { MemorySource } from '../../unit/state-machine/memory-source.ts';
import type { Recording } from './recording.ts';

export interface Replayed {
  /** It commits to every block before it, and so to all their app hashes. */
  readonly lastBlockId: string;
  /** For each version of the rules: the kinds of transactions that had an effect, and of configuration changes that were executed. */
  readonly used: ReadonlyMap<number, ReadonlySet<string>>;
}

/** Executes the blocks as a node does that receives them. Throws at the first one whose result is not the recorded one. */
export function replay({ genesis, blocks }: Recording): Replayed {
  const source = new MemorySource();
  const app = createApplication({ genesis, backend: nativeBackend, source, precommitBytes: signBytes });
  const used = new Map<number, Set<string>>();
  for (const { scene, block, offered } of blocks) {
    const { header, lastCertificate, txs } = block;
    const differs = (why: string): Error =>
      new Error(`block ${header.height} (version ${header.appVersion}, scene "${scene}"): ${why}`);
    const verdict = app.processProposal(block);
    if (!verdict.ok) throw differs(`${verdict.message}; it has [${txs.map((tx) => app.kindOf(tx)).join(', ')}]`);
    const { executed } = verdict;
    if (executed.block.header.appHash !== header.appHash) throw differs('its app hash is another one');
    if (offered !== undefined) {
      const proposed = app.prepareProposal({ ...header, lastCertificate, txs: offered });
      if (proposed.blockId !== executed.blockId) throw differs('a transaction that was left out is now taken');
    }
    source.write(executed.writes);
    app.commit(executed);

    const kinds = used.get(header.appVersion) ?? new Set();
    used.set(header.appVersion, kinds);
    for (const [i, { result }] of executed.txs.entries())
      if (result.decision !== 'REFUSED' && result.decision !== 'EXPIRED')
        kinds.add(`transaction ${app.kindOf(txs[i] as Uint8Array)}`);
    for (const proposal of executed.proposals.map((id) => app.proposal(id)))
      if (proposal?.state === 'EXECUTED') for (const { type } of proposal.config) kinds.add(`configuration ${type}`);
  }
  return { lastBlockId: app.info().blockId, used };
}
