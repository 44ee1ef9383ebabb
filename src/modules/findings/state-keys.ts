import type { Sha256 } from '../../ports/crypto.ts';
import { stateKey } from '../../ledger/state/state-key.ts';

export const findingKey = (cluster: string, id: number): string => `finding/${cluster}/${id}`;
/** Ids of open findings, ascending. */
export const openFindingsKey = (cluster: string): string => `findings/open/${cluster}`;
export const expectedHooksKey = (cluster: string): string => `guard/${cluster}`;
/** The latest finding of a kind and subject. */
export function findingOfKey(sha256: Sha256, cluster: string, kind: string, subject: string): string {
  return stateKey(sha256, 'finding-of', cluster, kind, subject);
}
export const scopeHistoryKey = (cluster: string): string => `scope/${cluster}`;
export const scopePeriodKey = (cluster: string, period: number): string => `scope/${cluster}/${period}`;
