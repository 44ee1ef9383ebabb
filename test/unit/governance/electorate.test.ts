import { expect, test } from 'vitest';
import { checkFeasible } from '../../../src/governance/feasibility.ts';
import { singlesOutPaths } from '../../../src/governance/free-paths.ts';
import { setChangeProblem } from '../../../src/math/set-change.ts';
import { countRequirement, type TallyInput } from '../../../src/governance/tally.ts';
import { isLive } from '../../../src/governance/transitions.ts';
import type { Hash, LeafIndex, OrgId } from '../../../src/types/brand.ts';
import type { Requirement } from '../../../src/modules/proposals/types.ts';
import { change, orgsOf, policyOf, specOf } from './policy-fixtures.ts';

const [a, b] = ['a', 'b'] as [OrgId, OrgId];
const requirement: Requirement = {
  policy: 'p',
  policyDigest: 'd' as Hash,
  approvals: 1,
  requiredOrgs: [],
  veto: [],
  excludeAuthor: 'none',
  binding: 'diff',
};

/** `ann` of a has proposed it, and `bob` of a approves. */
function proposal(electors: readonly OrgId[], votesRequired: number): TallyInput {
  return {
    requester: { user: 'a/ann', org: a, member: 'ann' },
    claims: [{ org: a, member: 'ann', sequence: 0 }],
    origin: 'propose',
    electors,
    thresholds: electors.map((org) => ({ org, votesRequired, voters: 2 })),
    requirements: [],
    votes: [{ org: a, member: 'bob', choice: 'approve', sequence: 1, reason: '', atMs: 0, leaf: 1 as LeafIndex }],
  };
}

test.each([
  ['person', true],
  ['none', false],
] as const)(
  "with excludeAuthor %s, the author's signature is one of the two that a sole organisation needs: %s",
  (excludeAuthor, met) => {
    expect(countRequirement(proposal([a], 2), { ...requirement, excludeAuthor }, () => 2).met).toBe(met);
  },
);

test('an organisation with a veto is no longer asked once it has voted', () => {
  expect(countRequirement(proposal([a, b], 1), { ...requirement, veto: [a, b] }, () => 1).undecided).toEqual([b]);
});

test('a policy that excludes no author may need all organisations, although each has one voter', () => {
  const spec = specOf({ require: { approvals: 2, excludeAuthor: 'none' } });
  expect(() => checkFeasible('all', spec, orgsOf({ a: 1, b: 1 }), [])).not.toThrow();
});

test('one of two validators may leave', () => {
  expect(setChangeProblem({ before: 2, after: 1, changed: 1, live: 1, max: 23 })).toBeUndefined();
});

test.each(['EXECUTED', 'FAILED', 'REJECTED'] as const)(
  'a proposal for the configuration that is %s has ended',
  (state) => {
    expect(
      isLive({ state, kind: 'configuration', changeCount: 0, unused: 'OPEN', reserved: [], executed: 0, uncertain: 0 }),
    ).toBe(false);
  },
);

test('only a policy that names paths leaves fields out of an approval', () => {
  expect([policyOf(), policyOf({ match: [{}] })].map((policy) => singlesOutPaths([policy], change))).toEqual([
    true,
    false,
  ]);
});
