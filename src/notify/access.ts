import { named, say } from '../text/sentence.ts';
import { counted } from '../codec/english.ts';
import { accessSentence } from '../client/sentences/without-votes.ts';
import { clustersText, personText, type Naming } from '../client/sentences/naming.ts';
import { ACCESSES_KEY, accessKey } from '../modules/access/state-keys.ts';
import type { Access } from '../modules/access/types.ts';
import { stateDocument } from '../replica/state-document.ts';
import { notice, type Notice, type NoticeReader } from './notice.ts';

const ENDS: Readonly<Record<NonNullable<Access['end']>, string>> = {
  expired: 'has expired',
  closed: 'was closed',
  revoked: 'has ended, because its approval is no longer valid',
};

/** The start and the end of each access for an incident, and each of its recent uses under a key of its own. */
export function accessNotices(reader: NoticeReader, n: Naming): readonly [string, Notice][] {
  return (stateDocument(reader, ACCESSES_KEY) ?? [])
    .flatMap((id) => stateDocument(reader, accessKey(id)) ?? [])
    .flatMap((access) => noticesOf(access, n));
}

function noticesOf(access: Access, n: Naming): readonly [string, Notice][] {
  const { proposal, grant, reason, untilMs, end, useCount, recentUses } = access;
  const { org, member, user, cluster, namespaces, verbs } = grant;
  const key = `access/${org}/${proposal}`;
  const who = personText(grant, n);
  const why = say`proposal/${proposal}${reason.trim() === '' ? '' : say`: "${reason.trim()}"`}`;
  const on = clustersText([cluster], n);
  const until = new Date(untilMs).toJSON();
  const data = { org, member, user, cluster, namespaces, verbs, proposal, until, reason };
  const uses = recentUses.map(({ record, title }, i): [string, Notice] => {
    // A gap in the numbers shows a slow receiver what it has missed.
    const number = useCount - recentUses.length + i + 1;
    const text = say`${who} used the access (${why}) for ${named(title)}${on}. This is use ${number}`;
    const used = notice('used', text, `show ${record}`, { ...data, record, title, number }, namespaces);
    return [`${key}/${record}`, used];
  });
  if (end === undefined) {
    const text = accessSentence({ grant, reason, until }, n);
    return [[key, notice('open', text, 'status', data, namespaces)], ...uses];
  }
  const count = counted(useCount, 'use');
  const text = say`the access of ${who} in ${named(namespaces.join(', '))}${on} (${why}) ${ENDS[end]}, after ${count}`;
  const closed = notice('closed', text, `audit --proposal ${proposal}`, { ...data, end, uses: useCount }, namespaces);
  return [...uses, [key, closed]];
}
