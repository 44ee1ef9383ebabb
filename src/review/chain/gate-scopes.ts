import type { ChainReader } from '../../client/reader.ts';
import { nativeBackend } from '../../crypto/index.ts';
import type { Policy } from '../../governance/policy.ts';
import { coversScope } from '../../governance/scope-order.ts';
import { requiredScope } from '../../governance/zone.ts';
import { KEY, policyKey } from '../../execution/state-keys.ts';
import { withUsersOnCall } from '../../modules/emergency/on-call.ts';
import { knownScopes } from '../../modules/findings/scope-periods.ts';
import type { ClusterRecord } from '../../types/chain.ts';
import type { GateScopes } from '../../types/zone.ts';
import { evaluateOnState, listedDocuments } from './state-documents.ts';

export interface ProvenScopes extends GateScopes {
  /** What the committee has voted for and the observers have not seen installed, for people; empty if the gate is up to date. */
  readonly missing: readonly string[];
}

/** The record from which the zone follows now. */
export const recordOnCall = (reader: Pick<ChainReader, 'state'>, record: ClusterRecord): Promise<ClusterRecord> =>
  evaluateOnState(reader, (docs) => withUsersOnCall(docs, nativeBackend.sha256, record));

export async function gateScopesOf(reader: Pick<ChainReader, 'state'>, voted: ClusterRecord): Promise<ProvenScopes> {
  const record = await recordOnCall(reader, voted);
  if ((record.failClosed ?? record.namespaces) === undefined)
    return { first: {}, confirmed: {}, required: {}, missing: [] };
  const [{ first, confirmed }, policies] = await Promise.all([
    evaluateOnState(reader, (docs) => knownScopes(docs, record)),
    listedDocuments(reader, KEY.policies, policyKey),
  ]);
  const required = requiredScope(record, policies);
  const { namespaces = [], ...confirmedZone } = confirmed;
  const installedUsers = confirmed.zone?.recoveryUsers ?? [];
  const revoked = installedUsers.filter((user) => required.zone?.recoveryUsers?.includes(user) !== true);
  const isOpen = (policy: Policy): boolean =>
    !coversScope(confirmedZone, requiredScope({ ...record, recoveryUsers: installedUsers }, [policy]));
  const openPolicies = coversScope(confirmedZone, required) ? [] : policies.filter(isOpen);
  const open =
    required.zone === undefined && confirmed.zone !== undefined
      ? ['failClosed: all']
      : [...openPolicies.map(({ name }) => `policy ${name}`), ...revoked.map((user) => `user ${user}`)];
  const unselected = (record.namespaces ?? []).filter((namespace) => !namespaces.includes(namespace));
  return { first, confirmed, required, missing: [...unselected.map((name) => `namespace ${name}`), ...open] };
}
