/** Widens the closed zone when a policy is proposed, so that the policy holds without the chain as soon as it is in force. */
import { proposedPolicies } from '../../../../src/change/index.ts';
import { coversScope } from '../../../../src/governance/scope-order.ts';
import { requiredScope } from '../../../../src/governance/zone.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/index.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import type { GateScope, Zone } from '../../../../src/types/zone.ts';
import { policiesInForce } from '../../../../src/review/chain/policies-in-force.ts';
import type { Session } from '../chain/session.ts';
import { clusterRecords } from '../../../../src/review/chain/state-documents.ts';
import { installedZone, plannedZone, widened } from './planned-zone.ts';
import {
  entriesWithZone,
  replaceEntries,
  withVerifiedGate,
  type Obstacle,
  type VerifiedGate,
} from './verified-gate.ts';
import { tell } from '../terminal/tell.ts';

/** A cluster whose gate must cover more if a proposal is executed. */
export interface Widening {
  readonly record: ClusterRecord;
  readonly afterVote: GateScope;
}

/** The installed zone, or why it is not wider. */
type Outcome = { readonly zone: Zone | undefined } | Obstacle;

export async function wideningsOf(session: Session, config: readonly ConfigChange[]): Promise<readonly Widening[]> {
  const proposed = proposedPolicies(config, APP_VERSION_NEWEST);
  const changed = config.flatMap((change) => (change.type === 'cluster-put' ? [change.cluster] : []));
  if (proposed.length === 0 && changed.length === 0) return [];
  const records = await clusterRecords(session.reader);
  const inForce = records.some(({ failClosed }) => failClosed === 'governed') ? await policiesInForce(session) : [];
  return records.flatMap((record) => {
    const next = changed.find(({ name }) => name === record.name) ?? record;
    const afterVote = requiredScope(next, [...inForce, ...proposed]);
    return coversScope(requiredScope(record, inForce), afterVote) ? [] : [{ record, afterVote }];
  });
}

export async function widen(session: Session, widening: Widening, config: readonly ConfigChange[]): Promise<void> {
  const { record, afterVote } = widening;
  const note = (text: string, ...more: readonly string[]): void => tell(session.terminal, `note: ${text}`, ...more);
  const later = 'The command that casts the deciding vote will update the gate, or say who must do so.';
  if (config.some(({ type }) => type === 'policy-put')) {
    const outcome = await withVerifiedGate(session, record, (gate) => widenGate(session, record, config, gate));
    if ('obstacle' in outcome)
      return note(
        `the gate of cluster ${record.name} was not yet extended to what this proposal governs: ${outcome.obstacle}`,
        `  ${later}`,
      );
    const { zone } = outcome;
    if (coversScope({ ...requiredScope({ ...record, failClosed: 'all' }, []), ...(zone && { zone }) }, afterVote))
      return note(
        `the gate of cluster ${record.name} is ready for this proposal: during an outage, it refuses the writes that the proposal would govern`,
      );
  }
  note(
    `the gate of cluster ${record.name} cannot fail closed for all that this proposal covers until it is approved`,
    `  ${later}`,
  );
}

async function widenGate(
  session: Session,
  record: ClusterRecord,
  config: readonly ConfigChange[],
  gate: VerifiedGate,
): Promise<Outcome> {
  const before = installedZone(gate.installed);
  const planned = await plannedZone(session, record, before, config);
  if (before === undefined || planned === undefined) return { zone: before };
  const zone = widened(before, planned);
  if (coversScope({ zone: before }, { zone })) return { zone: before };
  return (await replaceEntries(session.terminal, gate, entriesWithZone(gate.installed, zone))) ?? { zone };
}
