import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { anyOf } from '../../../src/codec/english.ts';
import type { PolicySpec } from '../../../src/governance/policy.ts';
import { teamRule } from '../../../src/governance/teams/owners.ts';
import { idOf } from '../../../src/governance/teams/roster.ts';
import { approvableTest, possibleAuthors } from '../../../src/governance/teams/staffing.ts';
import type { Staff } from '../../../src/review/chain/staff.ts';
import { staffingWarnings } from '../../../src/review/configuration/committee/staff.ts';
import type { Member, MemberRole, Organisation } from '../../../src/types/chain.ts';

const ORGS = ['alpha', 'beta'];
const NAMES = ['ann', 'bob', 'cat', 'dan'];
const IDS = ORGS.flatMap((org) => NAMES.map((member) => `${org}/${member}`));

const memberOf = (name: string, role: MemberRole = 'member') => ({ name, key: '', roles: [role] }) as unknown as Member;
const policyOf = (name: string, require: object) => ({ name, spec: { require } as PolicySpec });

const orgOf = (name: string) =>
  fc
    .record({
      roles: fc.array(fc.constantFrom<MemberRole>('member', 'member', 'proposer'), { minLength: 2, maxLength: 4 }),
      votesRequired: fc.integer({ min: 1, max: 2 }),
    })
    .map(({ roles, votesRequired }) => {
      const members = roles.map((role, i) => memberOf(NAMES[i] ?? '', role));
      return { name, votesRequired, members } as unknown as Organisation;
    });

const group = fc.record({
  teams: fc.subarray(['pay']),
  members: fc.subarray(IDS, { maxLength: 2 }),
  author: fc.boolean(),
  count: fc.constantFrom(1, 1, 2),
});

const requirement = fc.record({
  approvals: fc.integer({ min: 0, max: 2 }),
  approvers: fc.array(group, { minLength: 1, maxLength: 2 }),
  excludeAuthor: fc.constantFrom('none', 'person', 'org'),
  passkeys: fc.constantFrom(undefined, 1),
});

test('the warnings name the same authors as a count for each author and policy does', async () => {
  const staffs = fc.record({
    orgs: fc.tuple(...ORGS.map(orgOf)),
    teams: fc.subarray(IDS).map((members) => [{ name: 'pay', members }]),
    policies: fc.array(requirement, { maxLength: 3 }).map((all) => all.map((one, i) => policyOf(`p${i}`, one))),
  });
  await fc.assert(
    fc.property(staffs, (staff) => {
      const { orgs, teams, policies } = staff;
      const authors = possibleAuthors(orgs);
      for (const { name, spec } of policies) {
        const isApprovable = approvableTest(spec.require, orgs, teams);
        const blocked = authors.filter((author) => !isApprovable(author)).map(idOf);
        const warning = staffingWarnings(staff).find((text) => text.startsWith(`policy ${name} `)) ?? '';
        if (blocked.length === authors.length) expect(warning).toContain('for any change');
        // A seat that only an author can take is reported like one of a frozen key.
        else if (!isApprovable()) expect(warning).toContain('cannot be met');
        else if (blocked.length > 0) expect(warning).toContain(`a change by ${anyOf(blocked)}:`);
        else expect(warning).toBe('');
      }
    }),
    { numRuns: 300 },
  );
});

test('ten times the colleagues and namespaces take no more passes over the members', () => {
  function passesAt(size: number): number {
    let passes = 0;
    const members = Array.from({ length: 10 * size }, (_, i) => memberOf(`dev${i}`));
    const org = {
      name: 'alpha',
      votesRequired: 2,
      get members() {
        passes += 1;
        return members;
      },
    };
    const staff: Staff = {
      orgs: [org as unknown as Organisation],
      teams: [{ name: 'pay', members: ['alpha/dev1', 'alpha/dev2'] }],
      policies: Array.from({ length: 5 * size }, (_, i) => policyOf(`pay-${i}`, teamRule('pay'))),
    };
    expect(staffingWarnings(staff)).toEqual([]);
    return passes;
  }
  expect(passesAt(10)).toBe(passesAt(1));
});
