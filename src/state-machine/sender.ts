import { organisation, readPolicies } from '../execution/active-config.ts';
import type { ReadDocuments } from '../execution/documents.ts';
import { userBindingKey } from '../execution/state-keys.ts';
import { matchedPolicies } from '../governance/match.ts';
import { ownerOf } from '../governance/teams/owners.ts';
import { breakGlassOf, holderOf, teamField } from '../modules/emergency/holders.ts';
import { endedBreakGlasses, limitsOf, openingObstacle, runningIncident } from '../modules/emergency/incident.ts';
import { isOutsider, onCallIn, unbreakablePolicy } from '../modules/emergency/reach.ts';
import type { Sender } from '../ports/admission-ledger.ts';
import { INCIDENT_MS_MAX } from '../schema/limits.ts';
import type { Sha256 } from '../ports/crypto.ts';
import type { ChangeAttributes } from '../types/change.ts';
import { hasOnlyPasskey } from '../governance/members/passkeys.ts';

/** Undefined unless the user of the request is mapped to a member who can sign. No block calls this. */
export function senderOf(
  docs: ReadDocuments,
  sha256: Sha256,
  request: ChangeAttributes,
  timeMs: number,
): Sender | undefined {
  const binding = docs.get(userBindingKey(sha256, request.cluster, request.user));
  const member = binding && organisation(docs, binding.org)?.members.find(({ name }) => name === binding.member);
  if (binding === undefined || member === undefined || member.frozen === true) return undefined;
  const { name, roles } = member;
  const mayPropose = (roles.includes('member') && !hasOnlyPasskey(member)) || roles.includes('proposer');
  const sender = { org: binding.org, member: name, isOnCall: roles.includes('emergency'), mayPropose };
  return sender.isOnCall ? { ...sender, ...breakGlassFacts(docs, sender, request, timeMs) } : sender;
}

function breakGlassFacts(
  docs: ReadDocuments,
  { org, member }: Sender,
  request: ChangeAttributes,
  timeMs: number,
): Pick<Sender, 'breakGlass' | 'obstacle' | 'outOfReach'> {
  const { cluster, namespace } = request;
  const policies = readPolicies(docs);
  const team = ownerOf(policies, cluster, namespace);
  if (team !== undefined && isOutsider(docs, { org, member }, team))
    return { outOfReach: { team, onCall: onCallIn(docs, team) } };
  const unbreakable = unbreakablePolicy(matchedPolicies(policies, request), team);
  if (unbreakable !== undefined) return { outOfReach: { policy: unbreakable.name } };
  const holder = holderOf(org, teamField(team));
  const glass = breakGlassOf(docs, holder);
  const recent = endedBreakGlasses(docs, holder).filter(({ endedMs }) => timeMs < endedMs + INCIDENT_MS_MAX);
  const own = [...recent, ...(glass.open === null ? [] : [glass.open])].findLast(
    (one) => one.member === member && one.cluster === cluster,
  );
  if (own === undefined) return { obstacle: openingObstacle(glass, member, undefined) };
  const running = runningIncident(docs, holder, own, timeMs);
  const isAtLimit = running !== undefined && limitsOf(running.total).uses <= 0;
  const left =
    'cause' in own
      ? { state: own.cause, usesLeft: 0, leftMs: 0 }
      : { state: 'open' as const, usesLeft: own.usesLeft, leftMs: own.untilMs - timeMs };
  return {
    breakGlass: { incident: own.incident, isAtLimit, ...left },
    obstacle: openingObstacle(glass, member, isAtLimit ? undefined : running?.id),
  };
}
