import type { Fault } from '../fault.ts';

const OWNERS = 'test/unit/modules/committee/owners.test.ts';

/** The committee decides on the configuration, and nobody's act reaches the namespace of another team. */
export const teamFaults: readonly Fault[] = [
  {
    fault: 'Every voter casts the vote of the committee.',
    file: 'src/governance/author.ts',
    find: 'committee !== true || membersNamed',
    replace: 'committee !== false || membersNamed',
    test: 'test/unit/modules/committee/committee.test.ts',
  },
  {
    fault: 'The committee acts for every team once it steps in for one.',
    file: 'src/governance/teams/roster.ts',
    find: 'stepIns.some((one) => one.team === team.name)',
    replace: 'stepIns.length > 0',
    test: OWNERS,
  },
  {
    fault: "A policy that only warns opens a team's contents to everybody.",
    file: 'src/governance/members/readers.ts',
    find: "if (isOwned && spec.mode === 'warn') return [];",
    replace: '',
    test: OWNERS,
  },
  {
    fault: "A team alone ratifies a night that overrode somebody else's policy.",
    file: 'src/modules/emergency/ratifiers.ts',
    find: 'matched.every(({ spec }) => spec.owner === team)',
    replace: 'true',
    test: 'test/unit/modules/emergency/team-incidents.test.ts',
  },
  {
    fault: 'The directory freezes the last keys of the committee.',
    file: 'src/governance/members/leavers.ts',
    find: 'able.length <= needed',
    replace: 'able.length < needed',
    test: 'test/unit/modules/committee/leavers/leavers.test.ts',
  },
];
