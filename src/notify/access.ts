import { counted } from '../codec/english.ts';
import { accessText } from '../client/config-title.ts';
import { accessSentence } from '../client/sentences/emergencies.ts';
import { clustersText, personText, type Wording } from '../client/sentences/wording.ts';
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
export function accessNotices(reader: NoticeReader, w: Wording): readonly [string, Notice][] {
  return (stateDocument(reader, ACCESSES_KEY) ?? [])
    .flatMap((id) => stateDocument(reader, accessKey(id)) ?? [])
    .flatMap((access) => noticesOf(access, w));
}

function noticesOf(access: Access, w: Wording): readonly [string, Notice][] {
  const { proposal, grant, reason, untilMs, end, useCount, recentUses } = access;
  const { org, member, user, cluster, namespaces, verbs } = grant;
  const key = `access/${org}/${proposal}`;
  const who = personText(grant, w);
  const why = `proposal/${proposal}${reason.trim() === '' ? '' : `: "${w.prose(reason)}"`}`;
  const on = clustersText([cluster], w);
  const until = new Date(untilMs).toJSON();
  const data = { org, member, user, cluster, namespaces, verbs, proposal, until, reason };
  const uses = recentUses.map(({ record, title }, i): [string, Notice] => {
    // A gap in the numbers shows a slow receiver what it has missed.
    const number = useCount - recentUses.length + i + 1;
    const text = `${who} used the access (${why}) for ${w.name(title)}${on}. This is use ${number}`;
    const used = notice('used', text, `show ${record}`, { ...data, record, title, number }, namespaces);
    return [`${key}/${record}`, used];
  });
  if (end === undefined) {
    const text = accessSentence({ org, member, reason, until, scope: accessText(grant, w.namesClusters) }, w);
    return [[key, notice('open', text, 'status', data, namespaces)], ...uses];
  }
  const count = counted(useCount, 'use');
  const text = `the access of ${who} in ${w.name(namespaces.join(', '))}${on} (${why}) ${ENDS[end]}, after ${count}`;
  const closed = notice('closed', text, `audit --proposal ${proposal}`, { ...data, end, uses: useCount }, namespaces);
  return [...uses, [key, closed]];
}
