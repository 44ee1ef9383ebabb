/** Who joins, who leaves and who gains what, in one sentence for each role or team, however many people there are. */
import { allOf, counted } from '../../../codec/english.ts';
import { committeeOf } from '../../../governance/electors.ts';
import { idOf } from '../../../governance/teams/roster.ts';
import type { Member, MemberRole, UserBinding } from '../../../types/chain.ts';
import type { ConfigChange } from '../../../types/config-change.ts';
import type { Staff } from '../../chain/staff.ts';
import { missingIn, when, type PeopleMoves } from '../change-review.ts';
import { COMMITTEE_POWERS } from './review-committee.ts';
import { POWERS } from './review-member.ts';
import { policiesNaming, staffAfter } from './staff.ts';

export interface People extends Staff {
  readonly bindings: readonly UserBinding[];
}

interface Effects extends PeopleMoves {
  /** Who joins and leaves, then what anybody gains, and then what anybody loses. */
  readonly notes: readonly string[];
}

const membersOf = ({ orgs }: Staff): ReadonlyMap<string, Member> =>
  new Map(orgs.flatMap(({ name: org, members }) => members.map((one) => [idOf({ org, member: one.name }), one])));

const seatsOf = ({ orgs }: Staff): readonly string[] =>
  orgs.flatMap((org) => committeeOf(org).map(({ name }) => idOf({ org: org.name, member: name })));

/** Nothing if the list is empty. */
const list = (heading: string, names: readonly string[]): readonly string[] =>
  when(names.length > 0, `${heading}: ${names.join(', ')}`);

/** "2 people join", "1 person joins" */
const doing = ({ length }: readonly string[], verb: string): string =>
  `${counted(length, 'person', 'people')} ${verb}${length === 1 ? 's' : ''}`;

const listDoing = (names: readonly string[], verb: string, what = ''): readonly string[] =>
  list(`${doing(names, verb)} ${what}`.trimEnd(), names);

/** No change may replace a key, and no two may be about the same thing. */
export function peopleEffects(before: People, changes: readonly ConfigChange[]): Effects {
  const after = staffAfter(before, changes);
  const [had, has] = [membersOf(before), membersOf(after)];
  const joining = missingIn([...had.keys()], [...has.keys()]);
  const leaving = missingIn([...has.keys()], [...had.keys()]);
  const staying = missingIn(joining, [...has.keys()]);
  const [seated, seats] = [seatsOf(before), seatsOf(after)];
  const holds = (members: typeof had, id: string, role: MemberRole) => members.get(id)?.roles.includes(role) === true;
  const roles = (Object.keys(POWERS) as MemberRole[]).map((role) => {
    const gaining = [...has.keys()].filter((id) => holds(has, id, role) && !holds(had, id, role));
    const losing = staying.filter((id) => holds(had, id, role) && !holds(has, id, role));
    const what = `the role ${role} (${POWERS[role]})`;
    const isForAll = joining.length > 1 && gaining.join() === joining.join();
    return {
      gained: isForAll ? [`all who join gain ${what}`] : listDoing(gaining, 'gain', what),
      lost: listDoing(losing, 'lose', `the role ${role}`),
    };
  });
  const teams = teamEffects(before, after);
  const users = userEffects(before, changes, joining, leaving);
  const named = changes.flatMap((one) => (one.type === 'committee-put' && one.replaces === null ? one.org : []));
  return {
    joining,
    leaving,
    notes: [
      ...listDoing(joining, 'join'),
      ...listDoing(leaving, 'leave'),
      ...listDoing(missingIn(seated, seats), 'join', `the committee, which ${COMMITTEE_POWERS}`),
      ...roles.flatMap(({ gained }) => gained),
      ...teams.gained,
      ...users.gained,
      ...named.map((org) => `${org} names its committee, so a later colleague gets a seat only by a vote`),
      ...listDoing(missingIn(seats, seated), 'leave', 'the committee'),
      ...when(joining.length > 0 && !joining.some((id) => seats.includes(id)), 'nobody who joins is in the committee'),
      ...roles.flatMap(({ lost }) => lost),
      ...teams.lost,
      ...users.lost,
      ...list(
        'chat names change',
        staying.flatMap((id) =>
          had.get(id)?.chat === has.get(id)?.chat ? [] : `${id} (${has.get(id)?.chat ?? 'none'})`,
        ),
      ),
    ],
  };
}

type GainsAndLosses = Readonly<Record<'gained' | 'lost', readonly string[]>>;

function teamEffects(before: Staff, after: Staff): GainsAndLosses {
  const names = [...new Set([...before.teams, ...after.teams].map(({ name }) => name))].sort();
  const effects = names.map((name) => {
    const [had, has] = [before, after].map(({ teams }) => teams.find((team) => team.name === name)?.members);
    const policies = policiesNaming(before.policies, name).map((policy) => `policy ${policy.name}`);
    const power = policies.length === 0 ? '' : `, which approves changes under ${allOf(policies)}`;
    return {
      gained: list(
        `${had ? '' : 'the new '}team ${name}${power}${power && ','} ${had ? 'gains' : 'has'}`,
        missingIn(had ?? [], has ?? []),
      ),
      lost: [
        ...when(has === undefined, `team ${name} is deleted`),
        ...when(had === undefined && has?.length === 0, `the new team ${name} has nobody`),
        ...list(`team ${name} loses`, missingIn(has ?? [], had ?? [])),
      ],
    };
  });
  return { gained: effects.flatMap(({ gained }) => gained), lost: effects.flatMap(({ lost }) => lost) };
}

/** The users of those who join or leave are left to the list of people, unless they were somebody else's. */
function userEffects(
  { bindings }: People,
  changes: readonly ConfigChange[],
  joining: readonly string[],
  leaving: readonly string[],
): GainsAndLosses {
  const ownerOf = ({ org, member }: UserBinding): string => (member === null ? org : idOf({ org, member }));
  const inForce = ({ cluster, user }: Pick<UserBinding, 'cluster' | 'user'>) =>
    bindings.find((one) => one.cluster === cluster && one.user === user);
  const mapped = changes.flatMap((change) => {
    if (change.type !== 'binding-put') return [];
    const [owner, former] = [ownerOf(change.binding), inForce(change.binding)];
    if (former === undefined && joining.includes(owner)) return [];
    return `${change.binding.user} to ${owner}${former ? ` (instead of ${ownerOf(former)})` : ''}`;
  });
  const unmapped = changes.flatMap((change) => {
    const former = change.type === 'binding-delete' ? inForce(change) : undefined;
    return former === undefined || leaving.includes(ownerOf(former)) ? [] : `${former.user} of ${ownerOf(former)}`;
  });
  return { gained: list('users are mapped', mapped), lost: list('users are no longer mapped', unmapped) };
}
