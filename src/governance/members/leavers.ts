/**
 * Members whom the company's directory no longer lists. From app version 12 on.
 *
 * The list may be broken, and the key of the job that reads it may be stolen. So the limits are here, where the chain enforces them, and the plugin
 * only asks in advance.
 */
import type { Member, Organisation } from '../../types/chain.ts';
import { committeeOf } from '../electors.ts';

const DAY_MS = 86_400_000;

/** How many members the directory can keep frozen, until the committee has removed or thawed some. */
export const LEAVERS_MAX = 10;
/** After a vote has thawed a member, the directory cannot freeze that member for this long. */
export const THAW_HOLDS_MS = 30 * DAY_MS;
/** A report that freezes nobody is recorded only this often. Half a day, so that a daily job may start early. */
export const REPORT_INTERVAL_MS = DAY_MS / 2;
/** A committee that has neither removed nor thawed a member for this long may have lost its other keys. */
export const UNDECIDED_MS = 30 * DAY_MS;
/** Even where one ballot decides, the directory must not choose who alone can cast it. */
const COMMITTEE_LEFT_MIN = 2;

export const isDirectory = ({ roles }: Pick<Member, 'roles'>): boolean => roles.includes('directory');

/** Pipelines have only the role `proposer`, and no directory lists them. */
export const mayBeListed = ({ roles }: Member): boolean =>
  roles.some((role) => !['proposer', 'directory', 'page'].includes(role));

/** Whether the directory, and nobody else, has frozen the key of this member. */
export const isLeaver = ({ leavers = [] }: Pick<Organisation, 'leavers'>, name: string): boolean =>
  leavers.some(({ member }) => member === name);

/** Why the directory cannot freeze this member now; undefined if it can. */
export function freezeObstacle(org: Organisation, member: Member, timeMs: number): string | undefined {
  if (!mayBeListed(member)) return 'it is a pipeline or a job, and not a person';
  if (member.frozen === true) return 'the key is already frozen';
  if (org.thawed?.some((one) => one.member === member.name && timeMs < one.sinceMs + THAW_HOLDS_MS))
    return `a vote has thawed the key within the last ${THAW_HOLDS_MS / DAY_MS} days`;
  if ((org.leavers ?? []).length >= LEAVERS_MAX)
    return `${LEAVERS_MAX} frozen members are already waiting for the committee to remove or thaw them`;
  const able = committeeOf(org).filter(({ frozen }) => frozen !== true);
  const needed = Math.max(COMMITTEE_LEFT_MIN, org.votesRequired);
  if (able.some(({ name }) => name === member.name) && able.length <= needed)
    return `the committee must keep ${needed} members who can vote`;
  return undefined;
}

export const withLeaver = (org: Organisation, name: string, sinceMs: number): Organisation => ({
  ...org,
  members: org.members.map((member): Member => (member.name === name ? { ...member, frozen: true } : member)),
  leavers: [...(org.leavers ?? []), { member: name, sinceMs }],
});

/** The organisation after a vote has made this frozen key valid again. */
export function withThawed(org: Organisation, name: string, sinceMs: number): Organisation {
  const unfrozen = ({ frozen: _frozen, ...member }: Member): Member => member;
  const members = org.members.map((member) => (member.name === name ? unfrozen(member) : member));
  if (!isLeaver(org, name)) return { ...org, members };
  const others = (list: Organisation['leavers'] = []) => list.filter(({ member }) => member !== name);
  return { ...org, members, leavers: others(org.leavers), thawed: [...others(org.thawed), { member: name, sinceMs }] };
}
