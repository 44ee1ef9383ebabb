import type { Documents, ReadDocuments } from '../../execution/documents.ts';
import type { EngineName } from '../../types/chain.ts';
import { STORE_KEY } from '../store/state-keys.ts';
import { engineReportKey, ENGINES_KEY } from './state-keys.ts';
import type { CometNode, EnginePeriod } from './types.ts';

/** Every chain is created on the embedded engine. */
const FIRST: EnginePeriod = { engine: 'embedded', fromHeight: 1, timeMs: 0 };

/** Oldest first. The last one decides the next height. */
export function enginePeriods(docs: ReadDocuments): readonly EnginePeriod[] {
  return [FIRST, ...(docs.get(ENGINES_KEY) ?? [])];
}

/** In the block of a move, this is already the new engine. */
export function nextEngine(docs: ReadDocuments): EngineName {
  return (enginePeriods(docs).at(-1) ?? FIRST).engine;
}

export function cometNodeOf(docs: ReadDocuments, org: string): CometNode | undefined {
  return docs.get(engineReportKey(org))?.cometbft ?? undefined;
}

/** A report speaks for the machine that has the vote key. */
export function forgetEngineReport(docs: Documents, org: string): void {
  if (docs.get(engineReportKey(org)) !== undefined) docs.delete(engineReportKey(org));
}

/** Why, by its own report, a node cannot vote on this engine; undefined if it can. */
export function votingObstacle(docs: ReadDocuments, org: string, engine: EngineName): string | undefined {
  const node = cometNodeOf(docs, org);
  if (node === undefined) return engine === 'cometbft' ? 'has not reported that it can run CometBFT' : undefined;
  if (node.voteKeyIn === 'node') return undefined;
  if (engine === 'embedded') return 'has its vote key in a remote signer, which signs only for CometBFT';
  return docs.get(STORE_KEY) === undefined
    ? undefined
    : 'has its vote key in a remote signer, which cannot sign for the store';
}
