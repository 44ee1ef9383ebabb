import { lagProblems } from './reported-problems.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { ProvenScopes } from '../../../../src/review/chain/gate-scopes.ts';
import { recoverySetText } from '../../../../src/review/configuration/policies/zone-notes.ts';
import { withProblems, type Layer } from './layer.ts';

/** Whether the installed gate fails closed where the committee has voted for it. No layer if it does so everywhere. */
export function zoneLayers(record: ClusterRecord, { missing }: ProvenScopes): readonly Layer[] {
  const layer = {
    layer: 'zone',
    required: true,
    notCovered: `while no node answers, other writes pass without a record; so do writes to ${recoverySetText(record)}, unless a policy lists them explicitly`,
  };
  const summary = 'not installed as voted, run kubectl chain install';
  if (missing.length > 0) return [{ ...layer, ...withProblems(lagProblems(record.name, missing, [])), summary }];
  if (record.failClosed !== 'governed') return [];
  return [{ ...layer, state: 'ok', found: 'the gate fails closed for what the policies can reach' }];
}
