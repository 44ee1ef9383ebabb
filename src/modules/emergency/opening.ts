import { ChainError } from '../../errors/chain-error.ts';
import { checkRole, clusterByName, organisations } from '../../execution/active-config.ts';
import { done, type Execution, type Outcome } from '../../execution/execution.ts';
import { scopeProblem } from '../../governance/emergency.ts';
import { INCIDENT_USES_MAX } from '../../schema/limits.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { actingTeams } from '../committee/teams.ts';
import { closeProposal, proposalById } from '../proposals/proposals.ts';
import { closeBreakGlass, putOpen } from './break-glass.ts';
import { breakGlassOf, holderId, holderName, holderOf, teamField } from './holders.ts';
import { limitsOf, openingObstacle, runningIncident } from './incident.ts';
import { ratifiersOf } from './ratifiers.ts';
import { isOutsider, mayClose, ownersOfScopes } from './reach.ts';
import { endUses } from './repeated-reviews.ts';
import { refundableKey } from './state-keys.ts';
import type { BreakGlassPayload, Holder, OpenBreakGlass } from './types.ts';

/** One person opens or continues break-glass for itself, or somebody closes it. Throws GOVERNANCE_ROLE, GOVERNANCE_BREAK_GLASS_REFUSED. */
export function executeBreakGlass(x: Execution, payload: BreakGlassPayload, leaf: number): Outcome {
  const { org, member, team, open } = payload;
  const holder = holderOf(org, payload);
  const glass = breakGlassOf(x.docs, holder);
  if (open === null) {
    checkRole(x.docs, org, member, 'emergency', 'member', 'operator');
    if (glass.open === null) throw refusal(holder, 'it is not open');
    if (!mayClose(organisations(x.docs), actingTeams(x.docs), payload, glass.open))
      throw refusal(holder, 'only the team, the committee and operators may close it');
    closeBreakGlass(x, holder);
    endUses(x, (use) => use.org === org && use.team === team);
    return done();
  }
  const { cluster, match, incident, forMs, uses, continues } = open;
  checkRole(x.docs, org, member, 'emergency');
  clusterByName(x.docs, cluster);
  if (isOutsider(x.docs, payload, team)) throw refusal(holder, `${member} is not in that team`);
  const problem =
    scopeProblem(match) ?? ownerProblem(x, open, team) ?? openingObstacle(glass, member, continues)?.reason;
  if (problem !== undefined) throw refusal(holder, problem);
  const asked = { member, ...teamField(team), cluster, match, incident, untilMs: x.timeMs + forMs, usesLeft: uses };
  if (continues !== undefined) return continueIncident(x, holder, { ...asked, id: continues });
  const total = x.appVersion >= SINCE_VERSION.incidents && { total: { sinceMs: x.timeMs, uses: 0 } };
  putOpen(x, org, { ...asked, id: leaf, uses: [], ...total }, glass.unratified);
  return done();
}

function ownerProblem(
  { docs }: Execution,
  { cluster, match }: Pick<OpenBreakGlass, 'cluster' | 'match'>,
  team: string | undefined,
): string | undefined {
  const [namespace, owner] = [...ownersOfScopes(docs, cluster, match)].find(([, one]) => one !== team) ?? [];
  if (namespace === undefined) return undefined;
  return owner === undefined
    ? `the team does not own namespace ${namespace}`
    : `team ${owner} owns namespace ${namespace}`;
}

/** The records so far stay with the break-glass. A vote that has begun on them gives way to one on the whole incident. */
function continueIncident(x: Execution, holder: Holder, asked: Omit<OpenBreakGlass, 'uses'>): Outcome {
  const incident = runningIncident(x.docs, holder, asked, x.timeMs);
  if (incident?.id !== asked.id) throw refusal(holder, `breakglass/${asked.id} cannot be continued; open a new one`);
  const limits = limitsOf(incident.total);
  if (limits.uses <= 0)
    throw refusal(holder, `breakglass/${asked.id} has reached its limit of ${INCIDENT_USES_MAX} changes`);
  const { open, unratified } = breakGlassOf(x.docs, holder);
  const waiting = unratified.find(({ id }) => id === asked.id);
  if (waiting !== undefined)
    closeProposal(x, proposalById(x, waiting.proposal), 'SUPERSEDED', 'GOVERNANCE_BREAK_GLASS_CONTINUED');
  // A late refund would bring back the earlier scope and limits.
  const refundable = refundableKey(holderId(holder));
  if (x.docs.get(refundable) !== undefined) x.docs.delete(refundable);
  const continued: OpenBreakGlass = {
    ...asked,
    ...ratifiersOf(open ?? waiting ?? {}),
    untilMs: Math.min(asked.untilMs, limits.untilMs),
    usesLeft: Math.min(asked.usesLeft, limits.uses),
    uses: (open ?? waiting)?.uses ?? [],
    total: incident.total,
  };
  const others = unratified.filter((other) => other !== waiting);
  putOpen(x, holder.org, continued, others);
  return done();
}

export const refusal = (holder: Holder, reason: string): ChainError =>
  new ChainError('GOVERNANCE_BREAK_GLASS_REFUSED', { org: holderName(holder), reason });
