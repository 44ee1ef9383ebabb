/** The access review of the page: what votes gave in the period comes first, and then what was held from before. */
import { nameAmong } from '../../../../../src/client/sentences/naming.ts';
import { allOf } from '../../../../../src/codec/english.ts';
import { markup, type Content } from '../../../../../src/text/html.ts';
import type { MemberRole } from '../../../../../src/types/chain.ts';
import type { AccessVote } from '../access-review/access-review.ts';
import type { FrozenKey } from '../access-review/frozen-keys.ts';
import type { HeldRight } from '../access-review/rights.ts';
import type { Report, Summary } from '../collect.ts';
import { termText } from '../owners.ts';
import { shortTime } from '../row.ts';
import { table } from './markup.ts';
import { capitalised } from './words.ts';

const ROLES: Readonly<Record<MemberRole, string>> = {
  member: 'votes on changes (role member)',
  proposer: 'proposes without a vote of its own, as a pipeline does (role proposer)',
  operator: 'brakes, and freezes keys (role operator)',
  auditor: 'reads all values in the log (role auditor)',
  emergency: 'on call, with break-glass (role emergency)',
  directory: 'freezes the keys of leavers (role directory)',
  page: 'runs the voting page (role page)',
};

const RIGHTS: Readonly<Record<HeldRight['right'], (name: string) => string>> = {
  role: (name) => ROLES[name as MemberRole],
  committee: () => 'in the committee',
  team: (name) => `in team ${name}`,
  repair: (name) => `may repair cluster ${name} while the node is down`,
  approver: (name) => `named as an approver by policy ${name}`,
  deployer: (name) => `deployer of policy ${name}`,
};

/** What the cells of all tables need. */
interface Names {
  readonly person: (id: string) => string;
  readonly votes: ReadonlyMap<number | null, AccessVote>;
}

export function accessSection({ summary, decisions }: Report): Content {
  const { rights, frozenKeys, votes } = summary.access;
  const orgs = decisions.configuration.votesRequired.names;
  const names: Names = { person: (id) => nameAmong(orgs, id), votes: new Map(votes.map((one) => [one.proposal, one])) };
  const { given, earlier } = Object.groupBy(rights, ({ givenBy, since }) =>
    givenBy !== null && since >= summary.since ? 'given' : 'earlier',
  );
  return markup`<section id="access"><h2>Access review</h2>
    <p>Who held which rights in this period, and who voted for that. The committee votes on people, teams and policies; while none is named, it consists of all voters. In a namespace that a team owns, only that team has break-glass.</p>
    <h3>Given in this period</h3>
    ${given ? rightsTable(given, names, frozenKeys) : markup`<p>No vote gave anybody a right.</p>`}
    ${earlier && [markup`<h3>Held since the founding, or since before this period</h3>`, rightsTable(earlier, names, frozenKeys)]}
    ${frozenKeys.length > 0 && [markup`<h3>Frozen keys</h3><p>Nobody can use their rights while their key is frozen.</p>`, frozenTable(frozenKeys, names)]}
    ${summary.owners.length > 0 && [markup`<h3 id="owners">Owners of namespaces</h3>`, ownerTable(summary, names)]}</section>`;
}

/** One row for all that a person got with one vote, and lost with one. */
function rightsTable(rights: readonly HeldRight[], names: Names, frozenKeys: readonly FrozenKey[]): Content {
  const frozen = new Set(frozenKeys.filter(({ until }) => until === null).map(({ member }) => member));
  const groups = Map.groupBy(rights, ({ member, givenBy, endedBy }) => `${givenBy} ${endedBy} ${member}`);
  const rows = [...groups.values()].map((group) => {
    const { member, since, givenBy, until, endedBy, left } = group[0] as HeldRight;
    const mark = left ? 'left' : until === null && frozen.has(member) && 'key frozen';
    return [
      markup`<b>${names.person(member)}</b> ${mark && markup`<span class="badge">${mark}</span>`}`,
      group.map(rightLine),
      voteCell(since, givenBy, names),
      until === null ? 'Still held' : voteCell(until, endedBy, names),
    ];
  });
  return table('access', ['Person', 'Rights', 'From', 'Until'], rows);
}

/** The two rights that let a person act alone stand out. */
function rightLine({ right, name }: HeldRight): Content {
  const text = capitalised(RIGHTS[right](name));
  const actsAlone = right === 'repair' || (right === 'role' && name === 'emergency');
  return actsAlone ? markup`<div class="caution">${text}</div>` : markup`<div>${text}</div>`;
}

function voteCell(time: string, proposal: number | null, { person, votes }: Names): Content {
  const vote = votes.get(proposal);
  if (proposal === null || vote === undefined) return markup`${shortTime(time)}<small>Given by the founders</small>`;
  const authors = vote.author.split(', ').map(person);
  const approvers = vote.approvers.map(({ member }) => person(member));
  return markup`${shortTime(time)}<small>proposal/${proposal} by ${allOf(authors)}, approved by ${allOf(approvers)}</small>${vote.reason !== '' && markup`<small>Reason: ${vote.reason}</small>`}`;
}

function frozenTable(frozenKeys: readonly FrozenKey[], names: Names): Content {
  const rows = frozenKeys.map(({ member, since, by, isLeaver, until, endedBy }) => [
    markup`<b>${names.person(member)}</b>`,
    `${names.person(by)}${isLeaver ? ', because the directory no longer lists this person' : ''}`,
    shortTime(since),
    until === null ? 'Still frozen' : voteCell(until, endedBy, names),
  ]);
  return table('access', ['Person', 'Frozen by', 'From', 'Until'], rows);
}

function ownerTable(summary: Summary, { person }: Names): Content {
  const rows = summary.owners.map((term) => [
    capitalised(termText(term, summary)),
    markup`<b>${term.namespaces.join(', ')}</b>${!term.clusters.includes('*') && markup`<small>in cluster ${term.clusters.join(', ')}</small>`}`,
    markup`${term.team}<small>${term.members.map(person).join(', ') || 'nobody'}</small>`,
    markup`${capitalised(term.votes)}<small>policy ${term.policy}</small>`,
  ]);
  return table('owners', ['Time', 'Namespace', 'Team', 'A change needs'], rows);
}
