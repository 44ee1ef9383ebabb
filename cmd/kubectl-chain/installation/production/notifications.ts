/** The evidence is the node's own: it knows when each receiver last accepted a message at its present URL. */
import { onNode } from '../../../../src/client/problems/problem.ts';
import { at, listAt, textAt } from '../../../../src/change/json.ts';
import { receiverName } from '../../../../src/config/receiver.ts';
import {
  acceptedText,
  configProblemText,
  problemText,
  quotedNames,
  receiverReports,
  type ReceiverReport,
} from '../../core/chain/receiver-statuses.ts';
import { verdict, type Item, type ItemContext, type Verdict } from './item.ts';

/** A heartbeat may be this much later than two of its periods, as after a restart. */
const LATE_MS = 60_000;

const MISSING = {
  notifications: verdict(
    'missing',
    'Nobody is notified of votes, findings and emergencies.',
    onNode('set --receiver chat=URL_FILE'),
  ),
  heartbeat: verdict('missing', 'Nobody is alerted when the node is down.', onNode('set --heartbeat-file URL_FILE')),
};

/** The notifications and the heartbeat. */
export async function notificationItems({ config, session, nowMs }: ItemContext): Promise<readonly Item[]> {
  const receivers = listAt(config, 'notify').map((receiver, index) => {
    const urlFile = textAt(receiver, 'urlFile') || undefined;
    return { name: receiverName({ urlFile }, index), isHeartbeat: at(receiver, 'format') === 'heartbeat' };
  });
  const isAsked = session !== undefined && receivers.length > 0;
  const reports = isAsked ? await receiverReports(session.reader, textAt(config, 'org')) : undefined;
  return (['notifications', 'heartbeat'] as const).map((name) => {
    const own = receivers.filter(({ isHeartbeat }) => isHeartbeat === (name === 'heartbeat'));
    const state = own.length === 0 ? MISSING[name] : stateOf(name, own, reports, nowMs);
    return { name, isOptional: name === 'notifications' && own.length === 0, ...state };
  });
}

/** `reports` is undefined if the node was not asked. */
export function stateOf(
  item: keyof typeof MISSING,
  wanted: readonly { readonly name: string }[],
  reports: readonly (ReceiverReport | undefined)[] | undefined,
  nowMs: number,
): Verdict {
  const remedy = onNode(`try ${item}`);
  if (reports?.length === 0) return verdict('unknown', 'The node does not answer.');
  const known = reports?.filter((report) => report !== undefined) ?? [];
  const configProblem = known.find((report) => report.configProblem !== null)?.configProblem;
  if (configProblem) return verdict('failing', configProblemText(configProblem), remedy);

  // Replicas share what they have seen, but each reads the files itself, and any of them may be the next to post.
  const reported = known
    .flatMap(({ items }) => items)
    .filter(({ format }) => (format === 'heartbeat') === (item === 'heartbeat'));
  const receivers = wanted.map(({ name }) => {
    const own = reported.filter((one) => one.name === name);
    const acceptedMs = Math.max(0, ...own.map((one) => one.acceptedMs ?? 0));
    const isLate = own.some(({ everyMs = Infinity }) => acceptedMs > 0 && nowMs - acceptedMs > 2 * everyMs + LATE_MS);
    const late = isLate ? `The heartbeat to "${name}" is overdue.` : undefined;
    // A dead man's switch raises the alarm itself if it drops a heartbeat.
    const isQueued = item === 'notifications' && own.some((one) => one.isQueued === true);
    return { name, acceptedMs, isQueued, problem: own.map(problemText).find(Boolean) ?? late };
  });
  const lastWorkedMs = Math.min(...receivers.map(({ acceptedMs }) => acceptedMs)) || undefined;
  const problems = receivers.flatMap(({ problem }) => problem ?? []);
  if (problems.length > 0) return { ...verdict('failing', problems.join(' '), remedy), lastWorkedMs };
  const untried = receivers.filter(({ acceptedMs }) => acceptedMs === 0);
  const what = item === 'heartbeat' ? 'heartbeat' : 'message';
  if (untried.length > 0)
    return verdict('untried', `No ${what} is known to have reached ${quotedNames(untried)}.`, remedy);
  const text = acceptedText(what, receivers);
  if (receivers.some(({ isQueued }) => isQueued)) return verdict('unconfirmed', text);
  return { ...verdict('done', text), lastWorkedMs };
}
