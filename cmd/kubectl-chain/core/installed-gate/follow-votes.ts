/** After a vote or a freeze, brings the zone, the repairers and the exemptions of the installed gate up to date. */
import { outdatedGate } from '../../../../src/client/problems/gate.ts';
import { say } from '../../../../src/text/sentence.ts';
import {
  clusterOperators,
  isAsVoted,
  jsonEqual,
  OPERATOR_CONDITION,
  revokedOperators,
  scopeLag,
  textAt,
  withoutZone,
} from '../../../../src/change/index.ts';
import { at, listAt } from '../../../../src/change/json.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import { clusterKey } from '../../../../src/execution/state-keys.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { texts } from '../chain/lenient-schemas.ts';
import type { Session } from '../chain/session.ts';
import { clusterRecords, readDocument } from '../../../../src/review/chain/state-documents.ts';
import { loadProposal } from '../../../../src/review/proposal/proposal.ts';
import { orUndefined } from '../../../../src/errors/or-undefined.ts';
import { entryOf } from '../../../../src/review/cluster/configurations.ts';
import { expectedHooks, installedZone, plannedZone } from './planned-zone.ts';
import { gateEntries } from './settings.ts';
import {
  entriesWithZone,
  replaceEntries,
  withVerifiedGate,
  type Obstacle,
  type VerifiedGate,
} from './verified-gate.ts';
import { warn } from '../terminal/tell.ts';

/** The changes on which the gate depends. Members, their users and their organisations decide who may repair, and an upgrade (a tombstone) what. */
const GATE_CHANGES = /^(policy|exemption|cluster|member|binding|validator)-|^tombstone$/;
const NEEDS_INSTALL = { obstacle: 'the gate needs a larger change than a vote can make automatically' };

/** Does nothing until the proposal has ended. One that failed counts too, because the zone was widened for it. */
export async function followProposal(session: Session, { id, config }: Pick<Proposal, 'id' | 'config'>): Promise<void> {
  if (!config.some(({ type }) => GATE_CHANGES.test(type))) return;
  const state = (await loadProposal(session.reader, id, false).catch(orUndefined))?.proposal.state;
  if (state === undefined || state === 'OPEN' || state === 'APPROVED') return;
  await followVotes(session);
}

/** Never fails the command: the vote is in force, whatever becomes of the gate. */
export async function followVotes(session: Session): Promise<void> {
  try {
    for (const record of await clusterRecords(session.reader)) {
      // Until observers have reported a gate, nothing tells it from that of another cluster.
      if ((await expectedHooks(session, record)).length === 0) continue;
      await followIn(session, record);
    }
  } catch (error) {
    if (!isChainError(error)) throw error;
    session.terminal.stderr('note: cannot tell whether the gate needs an update; to find out: kubectl chain status\n');
  }
}

async function followIn(session: Session, record: ClusterRecord): Promise<void> {
  const { terminal } = session;
  const attempt = () => withVerifiedGate(session, record, (gate) => update(session, record, gate));
  const first = await attempt();
  // A colleague who proposed a policy meanwhile may have found the former zone wide enough, and written nothing.
  const last = first === 'updated' ? await attempt() : first;
  if (typeof last === 'string') {
    if (first === 'updated') terminal.stderr(`Updated the gate (the admission webhook) of cluster ${record.name}.\n`);
    return;
  }
  const lag = await reportedLag(session, record.name);
  if (lag.length === 0) return;
  warn(
    terminal,
    say`${outdatedGate(record.name, lag).text}.`,
    `  This command cannot update it: ${last.obstacle}.`,
    '  A cluster-admin must run this, unless one is already waiting for this vote with --apply: kubectl chain install',
  );
}

async function update(
  session: Session,
  { name }: ClusterRecord,
  gate: VerifiedGate,
): Promise<'current' | 'updated' | Obstacle> {
  const { installed, settings } = gate;
  // An old state could open what a later vote has closed. So the chain is read after the gate, and after this proof.
  const { isFresh } = await session.reader.freshness();
  const record = await readDocument(session.reader, clusterKey(name));
  if (!isFresh || record === undefined) return { obstacle: 'the newest votes cannot be confirmed' };
  const before = installedZone(installed);
  const zone = await plannedZone(session, record, before);
  // Another failure mode, like new webhooks or namespaces, needs other roles for observers, and a probe.
  if ((before === undefined) !== (zone === undefined)) return NEEDS_INSTALL;
  const webhooks = gateEntries(record, settings, zone);
  const pairs = record.hooks.map((hook) => [entryOf(installed, hook.name), entryOf({ webhooks }, hook.name)] as const);
  const hasOperators = pairs.every(([entry]) => entry !== undefined && hasVotedOperators(entry, record));
  const isSameGate =
    settings.urls.size === pairs.length &&
    pairs.every(([entry, wanted]) => entry && wanted && jsonEqual(fixedPart(entry), fixedPart(wanted)));
  if (isSameGate && !hasOperators) return (await replaceEntries(session.terminal, gate, webhooks)) ?? 'updated';
  if (before && zone && scopeLag({ zone: before }, { zone }, zone).length > 0)
    return (await replaceEntries(session.terminal, gate, entriesWithZone(installed, zone))) ?? 'updated';
  return isSameGate ? 'current' : NEEDS_INSTALL;
}

const hasVotedOperators = (entry: JsonObject, { operators = [] }: ClusterRecord): boolean =>
  isAsVoted(entry, clusterOperators(operators)) && revokedOperators(entry, operators).length === 0;

/** The entry without its zone and operators: what only `install` changes. */
function fixedPart(closed: JsonObject): JsonObject {
  const { entry } = withoutZone(closed);
  const matchConditions = listAt(entry, 'matchConditions').filter((one) => textAt(one, 'name') !== OPERATOR_CONDITION);
  return { ...entry, matchConditions };
}

/** For a caller who cannot read the gate. Nodes state this without proof, so it only chooses a warning. */
async function reportedLag({ reader }: Session, cluster: string): Promise<readonly string[]> {
  return (await reader.statuses())
    .flatMap(({ status }) => [at(status, 'cluster'), ...listAt(status, 'observes')])
    .filter((report) => textAt(report, 'name') === cluster)
    .flatMap((report) => texts.parse(at(report, 'observing', 'gateLag')));
}
