/** The zone to install: that of the policies in force, and what live proposals will need. */
import { proposedPolicies, withoutZone } from '../../../../src/change/index.ts';
import { matchesAnyGlob } from '../../../../src/governance/pattern.ts';
import { containsRule, withRule } from '../../../../src/governance/zone-rules.ts';
import { requiredScope } from '../../../../src/governance/zone.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/index.ts';
import { expectedHooksKey } from '../../../../src/modules/findings/state-keys.ts';
import type { ExpectedHook } from '../../../../src/modules/findings/types.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { Zone, ZoneRule } from '../../../../src/types/zone.ts';
import { recordOnCall } from '../../../../src/review/chain/gate-scopes.ts';
import { policiesInForce } from '../../../../src/review/chain/policies-in-force.ts';
import type { Session } from '../chain/session.ts';
import { readDocument } from '../../../../src/review/chain/state-documents.ts';
import { loadProposals, proposalIds } from '../../../../src/review/proposal/proposal.ts';
import { entriesOf } from '../../../../src/review/cluster/configurations.ts';

/** What a zone closes even in the recovery set, because no pod needs it in order to start. */
const NOT_FOR_RECOVERY = [
  '/namespaces/*',
  '/nodes/proxy',
  'apiextensions.k8s.io/*',
  'apiregistration.k8s.io/*',
  'rbac.authorization.k8s.io/*',
];

export const installedZone = (gate: JsonObject | undefined): Zone | undefined =>
  entriesOf(gate).flatMap((entry) => withoutZone(entry).zone ?? [])[0];

export async function expectedHooks({ reader }: Session, { name }: ClusterRecord): Promise<readonly ExpectedHook[]> {
  return (await readDocument(reader, expectedHooksKey(name)))?.hooks ?? [];
}

/** Undefined with `failClosed: all`. `submitted`: a proposal that the node which answers may not have yet. */
export async function plannedZone(
  session: Session,
  record: ClusterRecord,
  installed: Zone | undefined,
  submitted: readonly ConfigChange[] = [],
): Promise<Zone | undefined> {
  if (record.failClosed !== 'governed') return undefined;
  // In this order, a proposal that is executed between the two reads is in at least one of them.
  const live = await loadProposals(session.reader, (await proposalIds(session.reader)).live, false);
  const inForce = await policiesInForce(session);
  const proposed = proposedPolicies(
    [...live.flatMap(({ proposal }) => proposal.config), ...submitted],
    APP_VERSION_NEWEST,
  );
  const onCall = await recordOnCall(session.reader, record);
  const [now, later] = [inForce, [...inForce, ...proposed]].map((policies) => requiredScope(onCall, policies).zone);
  // Only a vote closes a part of the recovery set: one member's proposal must not be able to lock the cluster.
  const beforeVote = (rule: ZoneRule): ZoneRule =>
    containsRule(installed?.always ?? [], rule)
      ? rule
      : { ...rule, resources: rule.resources.filter((resource) => matchesAnyGlob(NOT_FOR_RECOVERY, resource)) };
  const always = later?.always.map(beforeVote).filter(({ resources }) => resources.length > 0) ?? [];
  return now && later && widened(now, { ...later, always });
}

/** `zone` with the closed rules of `other`. Its recovery set stays. */
export function widened(zone: Zone, other: Zone): Zone {
  return {
    ...zone,
    governed: other.governed.reduce(withRule, zone.governed),
    always: other.always.reduce(withRule, zone.always),
  };
}
