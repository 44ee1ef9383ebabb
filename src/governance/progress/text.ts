import type { BallotChoice, Proposal } from '../../modules/proposals/types.ts';
import { awaitsClaim, isSamePerson, type Person } from '../author.ts';
import { currentVotes } from './later-votes.ts';
import { passkeysLeft } from './progress.ts';
import type { TallyInput } from '../tally.ts';
import type { Progress, VoterGroup } from '../../types/progress.ts';
import { lacksReason, type Reasoned } from '../reasons/required.ts';

/** The text is one line of a refusal, a table or a chat, whatever the size of the committee. */
export const PROGRESS_CHARS_MAX = 256;
const LISTED_MAX = 8;

/** What a proposal that awaits a claim needs. */
export const claimText = (proposal: Reasoned): string =>
  lacksReason(proposal) ? 'The author must give a reason' : 'The author must claim it';

type Voted = TallyInput & Pick<Proposal, 'state' | 'laterVotes' | 'stop'>;

interface Style {
  readonly isOpen: boolean;
  readonly isSole: boolean;
  /** Entries of a list beyond this number are only counted. */
  readonly listedMax: number;
  readonly escape: (name: string) => string;
  /** Those whose ballot a passkey has signed. */
  readonly byPasskey: readonly Person[];
}

/** `1 of 2: alice; waiting for bob or carol`. Lists get shorter until the text fits. `escape` is applied to each name that a member chose. */
export function progressText(
  proposal: Voted,
  progress: readonly Progress[],
  escape: Style['escape'] = (name) => name,
): string {
  const byPasskey = currentVotes(proposal).filter(({ passkey, frozen }) => passkey && frozen !== true);
  const style = { isOpen: proposal.state === 'OPEN', isSole: proposal.electors.length === 1, escape, byPasskey };
  let text = '';
  for (let listedMax = LISTED_MAX; listedMax > 0; listedMax -= 1) {
    text = sentences(proposal, progress, { ...style, listedMax }).join('. ');
    if (text.length <= PROGRESS_CHARS_MAX) return text;
  }
  return `${text.slice(0, PROGRESS_CHARS_MAX - 3).toWellFormed()}...`;
}

function sentences(proposal: Voted, progress: readonly Progress[], style: Style): readonly string[] {
  // Unmet policies come first, because the end may be cut.
  const byText = Map.groupBy(
    progress.toSorted((a, b) => b.missing - a.missing),
    (one) => policyText(one, style),
  );
  const ballots = (label: string, choice: BallotChoice): readonly string[] => {
    const people = currentVotes(proposal).filter((vote) => vote.choice === choice && vote.frozen !== true);
    return people.length === 0 ? [] : [`${label}: ${allOf(people, style)}`];
  };
  return [
    ...(proposal.stop === undefined ? [] : ['Stopped']),
    ...[...byText].map(([text, policies]) =>
      byText.size === 1 ? text : `policy ${policies.map(({ policy }) => style.escape(policy)).join(', ')}: ${text}`,
    ),
    ...ballots('Against', 'reject'),
    ...ballots('Abstained', 'abstain'),
    ...(style.isOpen && isCapReached(proposal, progress) ? ['The other approvals need a terminal'] : []),
    ...(style.isOpen && awaitsClaim(proposal) ? [claimText(proposal)] : []),
  ];
}

const isCapReached = (proposal: Voted, progress: readonly Progress[]): boolean =>
  proposal.votes.some(({ passkey }) => passkey) &&
  passkeysLeft(proposal) <= 0 &&
  progress.some(({ missing }) => missing > 0);

function policyText({ needed, given, orgs, groups, committee }: Progress, style: Style): string {
  const counted = orgs.filter((org) => style.isSole || org.approved.length >= org.needed);
  const approved = counted.flatMap((org) => org.approved);
  const awaited = orgs
    .filter((org) => org.awaited.length > 0)
    .flatMap((org) => (style.isSole ? namesOf(org.awaited, style) : [awaitedOrg(org, style)]));
  const whom = (committee && style.isSole ? someFrom('the committee') : someOf)(needed - given, awaited, style);
  const ofOrgs = needed === 0 ? [] : [countText(given, needed, approved, whom, style)];
  return [...ofOrgs, ...groups.map((group) => groupText(group, style))].join('. ');
}

function groupText(group: VoterGroup, style: Style): string {
  const { name, needed, approved, awaited, team } = group;
  const missing = needed - approved.length;
  const whom =
    team === undefined ? someOf(missing, namesOf(awaited, style), style) : awaitedInTeam(missing, group, style);
  const label = name === '' || team !== undefined ? '' : `${style.escape(name)}: `;
  return label + countText(approved.length, needed, approved, whom, style);
}

/** `joy or kim of team pay`. An author from outside the team may take one of the seats. */
function awaitedInTeam(missing: number, { name, awaited, author }: VoterGroup, style: Style): string {
  const members = namesOf(
    awaited.filter((person) => author === undefined || !isSamePerson(person, author)),
    style,
  );
  const some = (count: number): string => someFrom(style.escape(name))(count, members, style);
  if (author === undefined) return some(missing);
  const own = `the author ${allOf([author], style)}`;
  if (members.length === 0) return own;
  if (missing === 1) return `${some(1)}, or for ${own}`;
  return `${some(missing - 1)}, and for ${own}${members.length >= missing ? ' or another member' : ''}`;
}

/** `bob or carol of the committee`, or `2 members of the committee (alice, bob, carol)`. */
const someFrom =
  (group: string): typeof someOf =>
  (count, names, style) => {
    if (names.length === 0) return '';
    if (names.length <= style.listedMax && (count === 1 || count >= names.length))
      return `${someOf(count, names, style)} of ${group}`;
    return `${count === 1 ? 'a member' : `${count} members`} of ${group} (${listed(names, ', ', style)})`;
  };

function countText(given: number, needed: number, approved: readonly Person[], awaited: string, style: Style): string {
  const count = `${given} of ${needed}${approved.length === 0 ? '' : `: ${allOf(approved, style)}`}`;
  if (!style.isOpen || given >= needed) return count;
  return `${count}; ${awaited === '' ? 'nobody is left to vote' : `waiting for ${awaited}`}`;
}

/** `beta/bob`, `beta (ann or bob)`, or `beta (1 of 2: ann; waiting for bob)`. */
function awaitedOrg({ name, needed, approved, awaited }: VoterGroup, style: Style): string {
  if (needed === 1 && awaited.length === 1) return allOf(awaited, style);
  const inside = { ...style, isSole: true };
  const whom = someOf(needed - approved.length, namesOf(awaited, inside), inside);
  return `${name} (${approved.length === 0 ? whom : countText(approved.length, needed, approved, whom, inside)})`;
}

const namesOf = (people: readonly Person[], { isSole, escape, byPasskey }: Style): readonly string[] =>
  people.map((person) => {
    const name = escape(isSole ? person.member : `${person.org}/${person.member}`);
    return byPasskey.some((one) => isSamePerson(one, person)) ? `${name} (passkey)` : name;
  });

const allOf = (people: readonly Person[], style: Style): string => listed(namesOf(people, style), ', ', style);

function someOf(count: number, names: readonly string[], style: Style): string {
  if (count >= names.length) return listed(names, ' and ', style);
  return count === 1 ? listed(names, ' or ', style) : `${count} of ${listed(names, ' and ', style)}`;
}

function listed(names: readonly string[], beforeLast: string, { listedMax }: Style): string {
  const shown = names.length > listedMax ? [...names.slice(0, listedMax), `${names.length - listedMax} more`] : names;
  return shown.length < 2 ? shown.join('') : `${shown.slice(0, -1).join(', ')}${beforeLast}${shown.at(-1)}`;
}
