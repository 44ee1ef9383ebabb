import type { Sha256 } from '../../ports/crypto.ts';
import { stateKey } from '../../ledger/state/state-key.ts';
import type { StateKey } from '../../types/brand.ts';
import type { Finding, ExpectedHooks, ScopeHistory, ScopePeriod } from './types.ts';

export const findingKey = (cluster: string, id: number) => `finding/${cluster}/${id}` as StateKey<Finding>;
/** Ids of open findings, ascending. */
export const openFindingsKey = (cluster: string) => `findings/open/${cluster}` as StateKey<OpenFindings>;
export const expectedHooksKey = (cluster: string) => `guard/${cluster}` as StateKey<ExpectedHooks>;
/** The latest finding of a kind and subject. */
export function findingOfKey(sha256: Sha256, cluster: string, kind: string, subject: string): StateKey<LatestDocument> {
  return stateKey(sha256, 'finding-of', cluster, kind, subject);
}
export const scopeHistoryKey = (cluster: string) => `scope/${cluster}` as StateKey<ScopeHistory>;
export const scopePeriodKey = (cluster: string, period: number) =>
  `scope/${cluster}/${period}` as StateKey<ScopePeriod>;

/** Stored under `findings/open/<cluster>`. */
export interface OpenFindings {
  /** Id of the last finding. */
  readonly last: number;
  readonly open: readonly number[];
}

/** Stored under `finding-of/...`: the latest finding of a kind and subject. */
export interface LatestDocument {
  readonly id: number;
  readonly episode: number;
}
