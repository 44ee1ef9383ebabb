/** One review for a proposal about many people, in place of one for each change. */
import { configSubject } from '../../../client/config-title.ts';
import { counted } from '../../../codec/english.ts';
import { keyIdOf } from '../../../crypto/index.ts';
import { shellWord } from '../../../errors/shell-word.ts';
import { committeeOf } from '../../../governance/electors.ts';
import { hasOnlyPasskey, isPage } from '../../../governance/members/passkeys.ts';
import { frozenBy } from '../../../governance/members/recusal.ts';
import { idOf } from '../../../governance/teams/roster.ts';
import type { Member } from '../../../types/chain.ts';
import type { ConfigChange } from '../../../types/config-change.ts';
import { readStaff } from '../../chain/staff.ts';
import { registeredClusters, userBindings } from '../../chain/state-documents.ts';
import { userNameWarning } from '../../cluster/user-names.ts';
import { pipelineWarnings } from '../../who-can/with-pipeline.ts';
import {
  missingIn,
  when,
  withRemarks,
  yamlDiff,
  type ChangeOf,
  type ChangeReview,
  type PartialReview,
} from '../change-review.ts';
import { versionOf } from '../comparison.ts';
import { removalRemarks } from '../deployers/leavers.ts';
import { mappingWeakenings } from '../deployers/review-companies.ts';
import type { ReviewContext } from '../review-context.ts';
import { peopleEffects, type People } from './people-effects.ts';
import { returnWarnings } from './review-member.ts';
import { spareSeatWarnings } from './review-committee.ts';
import { teamAfter } from './review-team.ts';
import { staffAfter, staffingWarnings } from './staff.ts';

type PeopleChange = ChangeOf<`${'member' | 'binding' | 'team'}-${'put' | 'delete'}` | 'committee-put'>;

/** Up to these numbers, a block for each change is easier to read. */
const BLOCKS_MAX = 6;
const MEMBER_BLOCKS_MAX = 2;

const isAboutPeople = (change: ConfigChange): change is PeopleChange =>
  /^(member|binding|team|committee)-(put|delete)$/.test(change.type);

interface Summary {
  readonly review: ChangeReview;
  /** The other changes of the proposal still need a review of their own. */
  readonly covered: readonly ConfigChange[];
}

export async function reviewPeople(context: ReviewContext, all: readonly ConfigChange[]): Promise<Summary | undefined> {
  const isMany =
    all.length > BLOCKS_MAX || all.filter(({ type }) => type.startsWith('member-')).length > MEMBER_BLOCKS_MAX;
  // If two changes are about one thing, the result alone would hide the first, such as a removal before a new key.
  if (!isMany || !all.every(isAboutPeople) || new Set(all.map(configSubject)).size < all.length) return undefined;
  const before = context.isPending ? await readPeople(context) : NOBODY;
  const covered = all.filter((change) => isPlain(change, before));
  if (covered.length === 0) return undefined;
  const { joining, leaving, notes } = context.isPending ? peopleEffects(before, covered) : endedEffects(covered);
  for (const change of covered)
    context.steps.push({ change, before: inForce(change, before), after: proposed(change) });
  const remarks = context.isPending ? await pendingRemarks(context, before, covered, all) : {};
  const moves = [
    ...when(joining.length > 0, `add ${joining.length}`),
    ...when(leaving.length > 0, `remove ${leaving.length}`),
  ];
  const review = {
    title: `change the members and teams${moves.length === 0 ? '' : ` (${moves.join(', ')})`}`,
    weakenings: [],
    warnings: [],
    unchecked: [],
    notes: [],
    records: [],
    ...withRemarks({ notes }, remarks),
    people: { joining, leaving },
    diff: covered.flatMap((change) => diffOf(change, before)),
    briefDiff: peopleLines(covered, before),
  };
  return { review, covered };
}

async function readPeople({ sources }: ReviewContext): Promise<People> {
  const clusters = await registeredClusters(sources.reader);
  const bindings = await Promise.all(clusters.map((cluster) => userBindings(sources.reader, cluster)));
  return { ...(await readStaff(sources)), bindings: bindings.flat() };
}

/** Once a proposal has ended, only its additions can be read without the state of that time. */
const NOBODY: People = { orgs: [], teams: [], policies: [], bindings: [] };

function endedEffects(covered: readonly PeopleChange[]): ReturnType<typeof peopleEffects> {
  const joining = covered.flatMap((one) =>
    one.type === 'member-put' ? idOf({ org: one.org, member: one.member.name }) : [],
  );
  const notes = covered.flatMap((one) => {
    if (one.type === 'team-put') return `the new team ${one.name} has ${one.members.join(', ') || 'nobody'}`;
    return one.type === 'committee-put' ? `the first committee of ${one.org} has ${one.members.join(', ')}` : [];
  });
  const added = when(joining.length > 0, `${counted(joining.length, 'new member')}: ${joining.join(', ')}`);
  return { joining, leaving: [], notes: [...added, ...notes] };
}

function inForce(change: PeopleChange, { orgs, teams, bindings }: People) {
  switch (change.type) {
    case 'member-put':
    case 'member-delete': {
      const { name } = change.type === 'member-put' ? change.member : change;
      return orgs.find((org) => org.name === change.org)?.members.find((one) => one.name === name);
    }
    case 'binding-put':
    case 'binding-delete': {
      const { cluster, user } = change.type === 'binding-put' ? change.binding : change;
      return bindings.find((one) => one.cluster === cluster && one.user === user);
    }
    case 'committee-put':
      return orgs.find((org) => org.name === change.org)?.committee;
    default:
      return teams.find((team) => team.name === change.name);
  }
}

/** A change that is out of date, replaces a key, adds a passkey, or is about the page or somebody who froze a colleague needs the warnings of its own review. */
function isPlain(change: PeopleChange, before: People): boolean {
  const replaced = inForce(change, before);
  if ((replaced === undefined ? null : versionOf(replaced)) !== change.replaces) return false;
  if (change.type === 'member-put' && isPage(change.member)) return false;
  if (change.type === 'member-put' && replaced === undefined) return !hasOnlyPasskey(change.member);
  if (replaced === undefined || (change.type !== 'member-put' && change.type !== 'member-delete')) return true;
  const { name, key, roles } = replaced as Member;
  if (isPage({ roles }) || (change.type === 'member-put' && change.member.key !== key)) return false;
  return before.orgs.every((org) => frozenBy(org, { org: change.org, member: name }).length === 0);
}

async function pendingRemarks(
  context: ReviewContext,
  before: People,
  covered: readonly PeopleChange[],
  all: readonly PeopleChange[],
): Promise<PartialReview> {
  const { sources } = context;
  const after = staffAfter(before, all);
  const mapped = covered.flatMap((change) => (change.type === 'binding-put' ? change.binding : []));
  const [seated = [], seats = []] = [before, after].map(({ orgs }) =>
    orgs.flatMap(committeeOf).map(({ name }) => name),
  );
  const isCommitteeTouched = missingIn(seats, seated).length > 0 || all.some(({ type }) => type === 'committee-put');
  const remarks: PartialReview = {
    weakenings: await mappingWeakenings(sources, mapped),
    warnings: [
      ...(await returnWarnings(context, covered)),
      ...(isCommitteeTouched ? spareSeatWarnings(after.orgs, seats) : []),
      ...missingIn(staffingWarnings(before), staffingWarnings(after)),
      ...pipelineWarnings(after, before),
      ...mapped.flatMap(({ user, member }) => (member === null ? [] : (userNameWarning(user) ?? []))),
    ],
  };
  const leavers = covered.flatMap((one) => (one.type === 'member-delete' ? { org: one.org, member: one.name } : []));
  const whole = leavers.length === 0 ? remarks : withRemarks(remarks, await removalRemarks(sources, leavers));
  return { ...whole, warnings: [...new Set(whole.warnings)] };
}

function proposed(change: PeopleChange) {
  if (change.type === 'member-put') return change.member;
  if (change.type === 'binding-put') return change.binding;
  if (change.type === 'committee-put') return change.members;
  return change.type === 'team-put' ? teamAfter(change) : undefined;
}

function diffOf(change: PeopleChange, before: People): readonly string[] {
  const [replaced, after] = [inForce(change, before), proposed(change)].map(
    (document) => document && { [configSubject(change)]: document },
  );
  return yamlDiff(replaced, after);
}

/** One line for each person who joins or leaves, so that a voter can compare the keys. */
function peopleLines(covered: readonly PeopleChange[], before: People): readonly string[] {
  const mapped = covered.flatMap((change) => (change.type === 'binding-put' ? change.binding : []));
  const rows = covered.flatMap((change) => {
    const isNew = change.type === 'member-put' && change.replaces === null;
    if (!isNew && change.type !== 'member-delete') return [];
    const { name, key, roles, chat } = 'member' in change ? change.member : (inForce(change, before) as Member);
    const users = (isNew ? mapped : before.bindings).filter((one) => one.org === change.org && one.member === name);
    const facts = [
      `key ${keyIdOf(key).slice(0, 16)}`,
      roles.join(',') || 'no role',
      ...new Set(users.map(({ user }) => `user ${shellWord(user)}`)),
      ...(chat === undefined ? [] : [`chat ${shellWord(chat)}`]),
    ];
    return { start: `${isNew ? '+' : '-'} ${shellWord(name)}`, facts };
  });
  const width = Math.max(...rows.map(({ start }) => start.length));
  return rows.map(({ start, facts }) => [start.padEnd(width), ...facts].join('  '));
}
