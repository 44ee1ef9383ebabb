import { ACCESSES_KEY, accessKey } from '../modules/access/state-keys.ts';
import type { Access } from '../modules/access/types.ts';
import { stateDocument } from '../replica/state-document.ts';
import { escapeForChat } from './escape.ts';
import { notice, type Notice, type NoticeReader } from './notices.ts';

/** The start and the end of each access for an incident, and each of its recent uses under a key of its own. */
export function accessNotices(reader: NoticeReader): readonly [string, Notice][] {
  return (stateDocument(reader, ACCESSES_KEY) ?? [])
    .flatMap((id) => stateDocument(reader, accessKey(id)) ?? [])
    .flatMap(noticesOf);
}

function noticesOf({ proposal, grant, untilMs, end, useCount, recentUses }: Access): readonly [string, Notice][] {
  const { org, member, user, cluster, namespaces, verbs } = grant;
  const key = `access/${org}/${proposal}`;
  const who = `${org}/${escapeForChat(member)}`;
  const until = new Date(untilMs).toJSON();
  const data = { org, member, user, cluster, namespaces, verbs, proposal, until };
  const uses = recentUses.map(({ record, title }, i): [string, Notice] => {
    // A gap in the numbers shows a slow receiver what it has missed.
    const number = useCount - recentUses.length + i + 1;
    const text = `${who} used the access of proposal/${proposal} (use ${number}) in cluster ${cluster}: ${escapeForChat(title)}`;
    return [`${key}/${record}`, notice('used', text, `show ${record}`, { ...data, record, title, number })];
  });
  if (end === undefined) {
    const text = `${who} may ${verbs.join(', ')} in ${namespaces.join(', ')} of cluster ${cluster} until ${until}, by proposal/${proposal}`;
    return [[key, notice('open', text, 'status', data)], ...uses];
  }
  const text = `the access of ${who} by proposal/${proposal} has ended (${end}); uses: ${useCount}`;
  return [...uses, [key, notice('closed', text, `audit --proposal ${proposal}`, { ...data, end, uses: useCount })]];
}
