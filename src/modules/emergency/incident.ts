/** An incident is one break-glass with its extensions, and has one ratification. The chain, the plugin and refusals all ask here what a member may open. */
import type { ReadDocuments } from '../../execution/documents.ts';
import { INCIDENT_MS_MAX, INCIDENT_USES_MAX } from '../../schema/limits.ts';
import { readProposal } from '../proposals/proposals.ts';
import { breakGlassOf } from './holders.ts';
import { endedBreakGlassKey } from './state-keys.ts';
import type { BreakGlass, EndedBreakGlass, Holder, IncidentTotal, Obstacle, Unratified } from './types.ts';

/** Nobody may work around the voters for ever, one break-glass after the other. */
export const UNRATIFIED_MAX = 3;

export type Incident = Pick<EndedBreakGlass, 'id' | 'total'>;
type IncidentName = Pick<EndedBreakGlass, 'member' | 'cluster' | 'incident'>;

/** How many changes an incident can still get, and until when. */
export const limitsOf = ({ sinceMs, uses }: IncidentTotal): { readonly uses: number; readonly untilMs: number } => ({
  uses: INCIDENT_USES_MAX - uses,
  untilMs: sinceMs + INCIDENT_MS_MAX,
});

export const endedBreakGlasses = (docs: ReadDocuments, { org, team }: Holder): readonly EndedBreakGlass[] =>
  (docs.get(endedBreakGlassKey(org)) ?? []).filter((one) => one.team === team);

/** The member's incident of this name, unless it is over: its time has passed, it ended unused, or its vote is decided or contested. */
export function runningIncident(
  docs: ReadDocuments,
  holder: Holder,
  name: IncidentName,
  timeMs: number,
): Incident | undefined {
  const { open, unratified } = breakGlassOf(docs, holder);
  const found = [...endedBreakGlasses(docs, holder), ...(open === null ? [] : [open])].findLast(
    ({ member, cluster, incident }) => member === name.member && cluster === name.cluster && incident === name.incident,
  );
  if (found?.total === undefined || timeMs >= limitsOf(found.total).untilMs) return undefined;
  const incident = { id: found.id, total: found.total };
  if (found === open) return incident;
  const waiting = unratified.find(({ id }) => id === found.id);
  const vote = waiting && readProposal(docs, waiting.proposal);
  // Continuing ends this vote, which must not erase an objection.
  return vote?.state === 'OPEN' && vote.votes.every(({ choice }) => choice !== 'reject') ? incident : undefined;
}

/** Those that count towards `UNRATIFIED_MAX`. What was done with tickets names its own record, and does not count. */
export const waitingIncidents = ({ unratified }: BreakGlass): readonly Unratified[] =>
  unratified.filter(({ id, uses }) => id !== uses[0]);

/** The number is needed only once teams have their own break-glass. */
export const closeCommand = ({ id, team }: Pick<EndedBreakGlass, 'id' | 'team'>, isOneOfSeveral = false): string =>
  `kubectl chain breakglass close${team === undefined && !isOneOfSeveral ? '' : ` ${id}`}`;

/** Undefined if the member may open a break-glass, or continue the one with this id. */
export function openingObstacle(
  glass: BreakGlass,
  member: string,
  continues: number | undefined,
): Obstacle | undefined {
  const { open, unratified } = glass;
  if (open !== null && open.member !== member)
    return {
      reason: `${open.member} has an open break-glass; ask them before you close it`,
      command: 'kubectl chain status',
    };
  if (open !== null && open.id !== continues)
    return {
      reason: 'you already have an open break-glass, which you must close first',
      command: closeCommand(open),
    };
  const overdue = unratified.find(({ isOverdue }) => isOverdue);
  if (overdue !== undefined)
    return {
      reason: `the voters have not accepted breakglass/${overdue.id}`,
      command: `kubectl chain propose ratify breakglass/${overdue.id}`,
    };
  const waiting = waitingIncidents(glass).filter(({ id }) => id !== continues);
  if (waiting.length < UNRATIFIED_MAX) return undefined;
  return {
    reason: `the other voters must first ratify one of the last ${UNRATIFIED_MAX} incidents`,
    command: `kubectl chain approve ${waiting[0]?.proposal}`,
  };
}
