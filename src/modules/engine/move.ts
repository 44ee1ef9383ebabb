import { ChainError, isChainError } from '../../errors/chain-error.ts';
import { invalidConfig } from '../../execution/config-refusal.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import type { Execution, FailureDetails } from '../../execution/execution.ts';
import { KEY } from '../../execution/state-keys.ts';
import { quorumOf } from '../../math/quorum.ts';
import type { OrgId } from '../../types/brand.ts';
import type { EngineName } from '../../types/chain.ts';
import type { ConfigChanges } from '../../types/config-change.ts';
import { checkFitsEmbedded } from '../committee/validators/committee-size.ts';
import { tookPartLately } from '../committee/validators/validator-sets.ts';
import { enginePeriods, nextEngine, votingObstacle } from './periods.ts';
import { ENGINES_KEY } from './state-keys.ts';
import type { EnginePeriod } from './types.ts';

export interface Readiness {
  readonly org: OrgId;
  /** Null if it is ready. */
  readonly obstacle: string | null;
}

/** Of the validators that would decide after a move in the block of this height. A report may be old, so the node must also be running. */
export function readinessFor(docs: ReadDocuments, engine: EngineName, height: number): readonly Readiness[] {
  return (docs.get(KEY.validators) ?? []).map(({ id, org }) => ({
    org,
    obstacle:
      votingObstacle(docs, org, engine) ??
      (tookPartLately(docs, id, height) ? null : 'has not signed a block recently'),
  }));
}

/** A halted chain cannot vote itself back. Throws GOVERNANCE_CONFIG_INVALID, GOVERNANCE_ENGINE_NOT_READY. */
export function checkMove(docs: ReadDocuments, engine: EngineName, height: number): void {
  if (nextEngine(docs) === engine) throw invalidConfig('engine-set', `the engine is already ${engine}`);
  if (engine === 'embedded') checkFitsEmbedded(docs, 'engine-set');
  const all = readinessFor(docs, engine, height);
  const missing = all.flatMap(({ org, obstacle }) => (obstacle === null ? [] : [{ org, obstacle }]));
  const [ready, needed] = [all.length - missing.length, quorumOf(all.length)];
  if (ready < needed) throw new ChainError('GOVERNANCE_ENGINE_NOT_READY', { engine, ready, needed, missing });
}

/** Readiness changes, so a failed move records whose node was not ready at that block. */
export function notReadyOrgs(error: ChainError): FailureDetails {
  if (!isChainError(error, 'GOVERNANCE_ENGINE_NOT_READY')) return {};
  return { notReady: error.payload.missing.map(({ org }) => org) };
}

/** Throws GOVERNANCE_CONFIG_CONFLICT, and as checkMove. */
export function setEngine(x: Execution, { type, engine, period }: ConfigChanges['engine-set']): void {
  const periods = enginePeriods(x.docs);
  // Each period has a block, so that its first height names it.
  const hasJustMoved = periods.some(({ fromHeight }) => fromHeight > x.height);
  if (period !== periods.length || hasJustMoved)
    throw new ChainError('GOVERNANCE_CONFIG_CONFLICT', { type, name: 'engine' });
  checkMove(x.docs, engine, x.height);
  const next: EnginePeriod = { engine, fromHeight: x.height + 1, timeMs: x.timeMs };
  x.docs.put(ENGINES_KEY, [...periods.slice(1), next]);
}
