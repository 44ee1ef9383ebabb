import { breakGlassKey, BRAKES_KEY } from '../modules/emergency/state-keys.ts';
import { KEY, orgKey } from '../execution/state-keys.ts';
import { stateDocument } from '../replica/state-document.ts';
import type { OrgId } from '../types/brand.ts';
import type { Brake } from '../modules/emergency/types.ts';
import { notice, type Notice, type NoticeReader } from './notices.ts';
import { escapeForChat } from './escape.ts';
import { accessNotices } from './access.ts';

/** The last event about an act, when the state has nothing more of it. */
const ENDS: { readonly [kind: string]: readonly [eventType: string, text: string] } = {
  brake: ['closed', 'has no brake any more'],
  breakglass: ['closed', 'has closed break-glass, and no change that was made with it waits for a decision'],
  key: ['replaced', 'has replaced a frozen key'],
};

/**
 * What organisations do without votes now, what of it the committee has not accepted, and frozen keys. `own` is the organisation that is told. Each act
 * has its own key, so the next one of the same organisation is told too.
 */
export function emergenciesOf(reader: NoticeReader, own: OrgId, nowMs: number): ReadonlyMap<string, Notice> {
  const orgs = stateDocument(reader, KEY.orgs) ?? [];
  const brakes = stateDocument(reader, BRAKES_KEY) ?? [];
  return new Map([
    ...brakes.filter(({ untilMs }) => nowMs < untilMs).map(brakeNotice),
    ...orgs.flatMap((org) => [...breakGlassNotices(reader, org, own), ...keyNotices(reader, org)]),
    ...accessNotices(reader),
  ]);
}

/** Undefined if the key is not one of an emergency. */
export function endOfEmergency(key: string): Notice | undefined {
  const [kind = '', org = ''] = key.split('/');
  const [eventType, text] = ENDS[kind] ?? [];
  return eventType === undefined
    ? undefined
    : { ...notice(eventType, `${org} ${text}`, 'status', { org }), isLast: true };
}

function brakeNotice({ org, member, clusters, sinceMs, untilMs }: Brake): [string, Notice] {
  const until = new Date(untilMs).toJSON();
  const text = `${org}/${escapeForChat(member)} stops approved changes on ${escapeForChat(clusters.join(', '))} until ${until}`;
  return [`brake/${org}/${sinceMs}`, notice('open', text, 'status', { org, member, clusters, until })];
}

function breakGlassNotices(reader: NoticeReader, org: OrgId, own: OrgId): readonly [string, Notice][] {
  const { open, unratified } = stateDocument(reader, breakGlassKey(org)) ?? { open: null, unratified: [] };
  const ended = unratified.map(({ id, member, uses, proposal, isOverdue }): [string, Notice] => {
    const data = { org, member, records: uses, proposal };
    const what = `${org}/${escapeForChat(member)} made changes without votes (${uses.length})`;
    const overdue = `${what}, and the committee did not accept them`;
    const undecided = `${what}: the other voters decide about them`;
    return [
      `breakglass/${org}/${id}`,
      isOverdue === true
        ? notice('overdue', overdue, `propose ratify breakglass/${id}`, data)
        : notice(
            'undecided',
            undecided,
            org === own ? `show proposal/${proposal}` : `approve proposal/${proposal}`,
            data,
          ),
    ];
  });
  if (open === null) return ended;
  const { id, member, cluster, untilMs, usesLeft, uses } = open;
  const until = new Date(untilMs).toJSON();
  const [eventType, does] = uses.length === 0 ? ['open', 'can change'] : ['used', 'has changed'];
  const text = `${org}/${escapeForChat(member)} ${does} cluster ${cluster} without votes; changes left until ${until}: ${usesLeft}`;
  const used = notice(eventType, text, 'status', { org, member, cluster, until, records: uses });
  return [[`breakglass/${org}/${id}`, used], ...ended];
}

function keyNotices(reader: NoticeReader, org: OrgId): readonly [string, Notice][] {
  const members = stateDocument(reader, orgKey(org))?.members ?? [];
  return members.flatMap(({ name, key, frozen }) => {
    const text = `the key of ${org}/${escapeForChat(name)} is frozen: nothing that it signs counts`;
    return frozen === true
      ? [[`key/${org}/${key.slice(0, 16)}`, notice('frozen', text, 'members', { org, member: name })]]
      : [];
  });
}
