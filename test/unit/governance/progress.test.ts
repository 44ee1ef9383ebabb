import { expect, test } from 'vitest';
import { progressOf } from '../../../src/governance/progress/progress.ts';
import { PROGRESS_CHARS_MAX, progressText } from '../../../src/governance/progress/text.ts';
import type { Proposal } from '../../../src/modules/proposals/types.ts';
import type { Organisation } from '../../../src/types/chain.ts';

/** For each organisation its k and its members; the key of `frozen` is frozen. */
type Committee = Readonly<Record<string, readonly [number, ...string[]]>>;

/** A proposal of acme/alice. `ballots`: `org/member`, or `org/member/choice`. */
function textOf(committee: Committee, required: readonly object[], ballots: readonly string[]): string {
  const orgs = Object.entries(committee).map(([name, [votesRequired, ...people]]) => ({
    name,
    votesRequired,
    members: people.map((person) => ({ name: person, key: '', roles: ['member'], frozen: person === 'frozen' })),
  })) as unknown as Organisation[];
  const author = { org: 'acme', member: 'alice' };
  const proposal = {
    state: 'OPEN',
    origin: 'propose',
    requester: author,
    roster: [
      { name: 'database', members: ['acme/bob', 'acme/carol', 'acme/frozen'] },
      { name: ':author', members: ['acme/alice'] },
      { name: ':committee', members: ['acme/alice', 'acme/bob', 'acme/carol'] },
      { name: 'pay', members: ['acme/ian', 'acme/joy', 'acme/kim'] },
      { name: 'shop', members: ['acme/alice', 'acme/ian', 'acme/joy'] },
      { name: 'acme/alice', members: ['acme/alice'] },
    ],
    claims: [author],
    electors: orgs.map(({ name }) => name),
    thresholds: orgs.map(({ name, votesRequired, members }) => ({ org: name, votesRequired, voters: members.length })),
    requirements: required.map((one, i) => ({
      policy: `p${i}`,
      approvals: 1,
      requiredOrgs: [],
      veto: [],
      excludeAuthor: 'org',
      ...one,
    })),
    votes: ballots.map((text, leaf) => {
      const [org, member, choice = 'approve'] = text.split('/');
      return { org, member, choice, leaf, reason: '' };
    }),
  } as unknown as Proposal;
  const find = (name: string) => orgs.find((org) => org.name === name);
  return progressText(
    proposal,
    proposal.requirements.map((one) => progressOf(proposal, one, find)),
  );
}

const ONE: Committee = { acme: [2, 'alice', 'bob', 'carol', 'frozen'] };
const SEVERAL: Committee = { acme: [1, 'alice'], beta: [1, 'bob'], gamma: [2, 'carol', 'cem', 'chen'] };

const LARGE: Committee = { acme: [2, 'alice', 'bob', 'carol', 'ian', 'joy', 'kim'] };

function ownedBy(team: string): object {
  const seat = { teams: [team], members: [], count: 1 };
  return { team, approvals: 0, excludeAuthor: 'none', approvers: [seat, { ...seat, author: true }] };
}

test.each<[string, Committee, object[], string[]]>([
  ['0 of 2; waiting for 2 of alice, bob and carol', ONE, [{}], []],
  ['1 of 2: alice; waiting for bob or carol', ONE, [{}, {}], ['acme/alice']],
  ['0 of 2; waiting for bob and carol', ONE, [{ excludeAuthor: 'person' }], []],
  ['0 of 1; waiting for bob', { acme: [2, 'alice', 'bob'] }, [{ excludeAuthor: 'person' }], []],
  ['1 of 2: alice; nobody is left to vote. Against: bob. Abstained: carol', ONE, [{}], ['acme/alice', 'acme/bob/reject', 'acme/carol/abstain']],
  ['0 of 1; waiting for beta/bob or gamma (2 of carol, cem and chen)', SEVERAL, [{}], []],
  ['1 of 2: beta/bob; waiting for gamma (1 of 2: cem; waiting for carol or chen)', SEVERAL, [{ approvals: 2 }], ['beta/bob', 'gamma/cem']],
  ['1 of 1: gamma/cem, gamma/chen. required beta: 0 of 1; waiting for beta/bob', SEVERAL, [{ requiredOrgs: ['beta'] }], ['gamma/cem', 'gamma/chen']],
  ['team database: 0 of 1; waiting for bob or carol', ONE, [{ approvals: 0, approvers: [{ teams: ['database'], members: [], count: 1 }] }], []],
  ['policy p1: 1 of 2: alice; waiting for bob or carol. policy p0: 1 of 1: alice', ONE, [{ approvals: 0, excludeAuthor: 'none', approvers: [{ teams: [], members: ['acme/alice'], count: 1 }] }, {}], ['acme/alice']],
  ['0 of 2; waiting for 2 members of team shop (alice, ian, joy)', LARGE, [ownedBy('shop')], []],
  ['1 of 2: ian; waiting for alice or joy of team shop', LARGE, [ownedBy('shop')], ['acme/ian']],
  ['0 of 2; waiting for ian, joy or kim of team pay, and for the author alice or another member', LARGE, [ownedBy('pay')], []],
  ['1 of 2: alice; waiting for ian, joy or kim of team pay', LARGE, [ownedBy('pay')], ['acme/alice']],
  ['1 of 2: ian; waiting for joy or kim of team pay, or for the author alice', LARGE, [ownedBy('pay')], ['acme/ian']],
  ['2 of 2: ian, alice', LARGE, [ownedBy('pay')], ['acme/ian', 'acme/alice']],
  ['0 of 2; waiting for 2 members of the committee (alice, bob, carol)', LARGE, [{ committee: true }], []],
  ['1 of 2: alice; waiting for bob or carol of the committee', LARGE, [{ committee: true }], ['acme/alice']],
  ['1 of 2: bob; waiting for alice or carol', { acme: [2, 'alice', 'bob', 'carol'] }, [{ committee: true }], ['acme/bob']],
])('%s', (text, committee, required, ballots) => {
  expect(textOf(committee, required, ballots)).toBe(text);
}); // prettier-ignore

test('the text of a large committee counts those whom it cannot name', () => {
  const people = Array.from({ length: 500 }, (_, i) => `${'m'.repeat(60)}${i}`);
  expect(textOf({ acme: [1, ...people] }, [{}], [])).toMatch(/^0 of 1; waiting for m+0, m+1, m+10 or 497 more$/);
  const orgs = Object.fromEntries(people.slice(0, 64).map((name) => [name, [2, ...people] as const]));
  expect(textOf(orgs, [{ approvals: 2 }, { approvals: 3 }], []).length).toBe(PROGRESS_CHARS_MAX);
});
