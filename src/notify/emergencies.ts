import { isLeaver } from '../governance/members/leavers.ts';
import { isPage } from '../governance/members/passkeys.ts';
import { isPasskey } from '../types/passkey.ts';
import { moment, say, words, type Sentence, type Text } from '../text/sentence.ts';
import {
  brakedText,
  brakeSentence,
  breakGlassSentence,
  incidentSentence,
  plannedBrakeSentence,
  weeklyText,
} from '../client/sentences/without-votes.ts';
import { inNamespaces } from '../client/sentences/scope.ts';
import { personText, quoted, type Naming } from '../client/sentences/naming.ts';
import { timeOf } from '../client/time-text.ts';
import { keyIdOf } from '../crypto/index.ts';
import { KEY, orgKey } from '../execution/state-keys.ts';
import { BRAKES_KEY, breakGlassKey, PLANNED_BRAKES_KEY } from '../modules/emergency/state-keys.ts';
import { openIn, teamField } from '../modules/emergency/holders.ts';
import type { Brake, PlannedBrake, Weekly } from '../modules/emergency/types.ts';
import { stateDocument } from '../replica/state-document.ts';
import type { OrgId } from '../types/brand.ts';
import { accessNotices } from './access.ts';
import { namespacesOfScopes } from './concerned.ts';
import { namingIn, notice, type Notice, type NoticeReader } from './notice.ts';
import { passkeyNotices } from './passkeys.ts';
import { stepInNotices } from './teams.ts';

type NamespacesOf = (key: string) => readonly string[];

/** The last event about an act, when the state has nothing more of it. The text is for an act of which an earlier release has told. */
const ENDS: { readonly [kind: string]: readonly [eventType: string, text: string] } = {
  brake: ['closed', 'no longer has a brake engaged'],
  breakglass: ['closed', 'has closed break-glass, and none of its changes is waiting for a vote'],
  key: ['replaced', 'has replaced a frozen key'],
};

/**
 * What organisations do without votes now, what of it the committee has not accepted, frozen keys and passkeys. `own` is the organisation that is told. Each act
 * has its own key, so the next one of the same organisation is told too. `namespacesOf` gives those that are remembered for a key, because the state forgets the scope of a closed break-glass.
 */
export function emergenciesOf(
  reader: NoticeReader,
  own: OrgId,
  nowMs: number,
  namespacesOf: NamespacesOf,
): ReadonlyMap<string, Notice> {
  const orgs = stateDocument(reader, KEY.orgs) ?? [];
  const brakes = stateDocument(reader, BRAKES_KEY) ?? [];
  const planned = stateDocument(reader, PLANNED_BRAKES_KEY) ?? [];
  const n = namingIn(reader);
  return new Map([
    ...brakes.filter(({ untilMs }) => nowMs < untilMs).map((brake) => brakeNotice(brake, n)),
    ...planned.filter(({ untilMs }) => nowMs < untilMs).map((brake) => plannedBrakeNotice(brake, n, nowMs)),
    ...orgs.flatMap((org) => [...breakGlassNotices(reader, org, own, n, namespacesOf), ...keyNotices(reader, org, n)]),
    ...accessNotices(reader, n),
    ...stepInNotices(reader),
    ...passkeyNotices(reader, own),
  ]);
}

/** Undefined if the key is not one of an emergency. `endText` is that of its last notice, as it was stored for the chat. */
export function endOfEmergency(key: string, endText: string | undefined): Notice | undefined {
  const [kind = '', org = '', since] = key.split('/');
  if (kind === 'brake' && since === undefined) {
    // A planned brake that is cancelled before its start was never announced.
    if (endText === undefined) return undefined;
    return { ...notice('closed', words(endText), 'status', { proposal: Number(org) }), isLast: true };
  }
  const [eventType, text] = ENDS[kind] ?? [];
  return eventType === undefined
    ? undefined
    : { ...notice(eventType, words(endText ?? `${org} ${text}`), 'status', { org }), isLast: true };
}

function brakeNotice(brake: Brake, n: Naming): [string, Notice] {
  const { org, member, clusters, match, reason, sinceMs, untilMs } = brake;
  const until = timeOf(untilMs);
  const namespaces = namespacesOfScopes(match);
  const data = { org, member, clusters, until, reason, namespaces };
  const endText = say`the brake of ${personText(brake, n)} has ended, and no longer stops ${brakedText(brake, n)}`;
  const open = notice('open', brakeSentence({ ...brake, until }, n), 'status', data, namespaces);
  return [`brake/${org}/${sinceMs}`, { ...open, endText }];
}

/** A weekly brake is told once when its first period begins, and once after its last: twice a week would teach people to ignore the chat. */
function plannedBrakeNotice(brake: PlannedBrake, n: Naming, nowMs: number): [string, Notice] {
  const { id, clusters, match, reason, sinceMs, untilMs, weekly } = brake;
  const until = timeOf(untilMs);
  const namespaces = namespacesOfScopes(match);
  const data = { proposal: id, clusters, from: timeOf(sinceMs), until, reason, namespaces };
  // Every round of posts lists this notice, so the rule is checked only when it is told.
  const message = () =>
    weekly === undefined
      ? notice('open', plannedBrakeSentence({ ...brake, until }, n), 'status', data).message()
      : notice('open', weeklySentence(brake, weekly, n), 'status', { ...data, weekly: true }).message();
  const open = { eventType: 'open', isLast: false, message, namespaces: () => namespaces };
  const endText = say`the planned brake/${id} for ${quoted(reason)} has ended, and no longer stops ${brakedText(brake, n)}`;
  // It is listed before its start too, so that a replica with a slower clock does not take it for ended.
  return [`brake/${id}`, nowMs < sinceMs ? { ...open, eventType: undefined } : { ...open, endText }];
}

const weeklySentence = (brake: PlannedBrake, weekly: Weekly, n: Naming): Sentence =>
  say`the planned brake/${brake.id} stops new ${brakedText(brake, n)} ${weeklyText(weekly)}, until ${moment(timeOf(brake.untilMs))}: ${quoted(brake.reason)}`;

function breakGlassNotices(
  reader: NoticeReader,
  org: OrgId,
  own: OrgId,
  n: Naming,
  namespacesOf: NamespacesOf,
): readonly [string, Notice][] {
  const all = stateDocument(reader, breakGlassKey(org)) ?? { open: null, unratified: [] };
  const whereOf = (namespaces: readonly string[]): Text =>
    namespaces.length === 0 ? '' : inNamespaces({ namespaces: [...new Set(namespaces)] });
  const endOf = (member: string, incident: string, where: Text): Sentence =>
    say`the break-glass of ${personText({ org, member }, n)}${where} for ${quoted(incident)} is over, and none of its changes is waiting for a vote`;
  const ended = all.unratified.map(({ id, member, team, incident, uses, proposal, isOverdue }): [string, Notice] => {
    const data = { org, member, ...teamField(team), incident, records: uses, proposal };
    const where = whereOf(namespacesOf(`breakglass/${org}/${id}`));
    const what = say`${incidentSentence(data, n)}${where}`;
    // Where there are several organisations, the others decide, unless the incident is a team's.
    const verb = org === own && n.namesOrgs && team === undefined ? 'show' : 'approve';
    const told =
      isOverdue === true
        ? notice('overdue', say`${what}, and the voters did not accept it`, `propose ratify breakglass/${id}`, data)
        : notice('undecided', say`${what}. The other voters must now review it`, `${verb} proposal/${proposal}`, data);
    return [`breakglass/${org}/${id}`, { ...told, endText: endOf(member, incident, where) }];
  });
  const opened = openIn(all).map((open): [string, Notice] => {
    const { id, member, team, cluster, match, incident, untilMs, usesLeft, uses } = open;
    const until = timeOf(untilMs);
    const namespaces = namespacesOfScopes(match);
    const text = breakGlassSentence({ ...open, org, until, uses: uses.length }, n);
    const data = { org, member, ...teamField(team), cluster, until, records: uses, incident, namespaces, usesLeft };
    const told = notice(uses.length === 0 ? 'open' : 'used', text, 'status', data, namespaces);
    return [`breakglass/${org}/${id}`, { ...told, endText: endOf(member, incident, whereOf(namespaces)) }];
  });
  return [...opened, ...ended];
}

function keyNotices(reader: NoticeReader, org: OrgId, n: Naming): readonly [string, Notice][] {
  const { members = [], leavers = [] } = stateDocument(reader, orgKey(org)) ?? {};
  return members
    .filter(({ frozen }) => frozen === true)
    .map((frozen) => {
      const { name: member, key } = frozen;
      const who = personText({ org, member }, n);
      const hasLeft = isLeaver({ leavers }, member);
      const effect = isPage(frozen) ? 'no passkey can vote on that page' : 'its signatures no longer count';
      const text = hasLeft
        ? say`the directory no longer lists ${who}, so the key is frozen until the committee removes or thaws it`
        : say`the key of ${who} is frozen, so ${effect}`;
      const endText = say`the frozen key of ${who} was ${hasLeft ? 'removed or thawed' : 'replaced or removed'}`;
      // All passkeys begin with the name of their type.
      const id = (isPasskey(key) ? keyIdOf(key) : key).slice(0, 16);
      return [`key/${org}/${id}`, { ...notice('frozen', text, 'members', { org, member }), endText }];
    });
}
