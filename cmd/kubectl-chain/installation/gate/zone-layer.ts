import type { ClusterRecord } from '../../../../src/types/chain.ts';
import { missingScopeLine, type ProvenScopes } from '../../../../src/review/chain/gate-scopes.ts';
import { recoverySetText } from '../../../../src/review/configuration/policies/zone-notes.ts';
import type { Layer } from './layer.ts';

/** Whether the installed gate fails closed where the committee has voted for it. No layer if it does so everywhere. */
export function zoneLayers(record: ClusterRecord, { missing }: ProvenScopes): readonly Layer[] {
  const layer = {
    layer: 'zone',
    required: true,
    notCovered: `while no node answers, other writes pass without a record; so do writes to ${recoverySetText(record)}, unless a policy lists them explicitly`,
  };
  if (missing.length > 0)
    return [
      {
        ...layer,
        state: 'missing',
        summary: 'not installed as voted, run kubectl chain install',
        found: missingScopeLine(record.name, missing),
      },
    ];
  if (record.failClosed !== 'governed') return [];
  return [{ ...layer, state: 'ok', found: 'the gate fails closed for what the policies can reach' }];
}
