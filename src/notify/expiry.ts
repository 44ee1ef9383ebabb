import { warning } from '../client/problems/problem.ts';
import { timeOf } from '../client/time-text.ts';
import { command, moment, named, say } from '../text/sentence.ts';
import { TICKETS_KEY } from '../modules/emergency/state-keys.ts';
import type { Tickets } from '../modules/emergency/types.ts';
import { stateDocument } from '../replica/state-document.ts';
import type { OrgId } from '../types/brand.ts';
import { DAY_MS, type LastingProblem } from './conditions.ts';
import type { NoticeReader } from './notice.ts';

const WEEK_MS = 7 * DAY_MS;
const TICKET_NOTICE_MS = 14 * DAY_MS;

/** The state of something that ends. It is told each week, and each day from the last week on. */
export function expiry(endMs: number, nowMs: number): Pick<LastingProblem, 'state' | 'remindMs' | 'data'> {
  return {
    state: nowMs < endMs ? 'expiring' : 'expired',
    remindMs: endMs - nowMs > WEEK_MS ? WEEK_MS : DAY_MS,
    data: { expires: new Date(endMs).toJSON() },
  };
}

/** The members of `own` whose last tickets for a cluster expire soon, or did so recently. A company that does not renew them is then left in peace. */
export function expiringTickets(reader: NoticeReader, own: OrgId, nowMs: number): readonly LastingProblem[] {
  const members = reader.organisation(own)?.members ?? [];
  const held = (stateDocument(reader, TICKETS_KEY) ?? []).filter(
    ({ org, member }) =>
      org === own && members.some(({ name, roles }) => name === member && roles.includes('emergency')),
  );
  const isRenewed = ({ member, cluster, untilMs }: Tickets): boolean =>
    held.some((other) => other.member === member && other.cluster === cluster && other.untilMs > untilMs);
  return held
    .filter((tickets) => Math.abs(tickets.untilMs - nowMs) <= TICKET_NOTICE_MS && !isRenewed(tickets))
    .map(({ id, member, cluster, untilMs }) => {
      const tense = nowMs < untilMs ? 'expire' : 'expired';
      const problem = warning(
        'tickets-expiry',
        say`the emergency tickets of ${named(`${own}/${member}`)} for cluster ${named(cluster)} ${tense} at ${moment(timeOf(untilMs))}`,
        say`To renew them, their holder must run: ${command('kubectl chain breakglass tickets')}`,
      );
      return { ...problem, subject: `tickets/${id}`, ...expiry(untilMs, nowMs) };
    });
}
