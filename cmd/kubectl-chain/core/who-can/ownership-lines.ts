import { stepInSentence } from '../../../../src/client/sentences/step-in.ts';
import { allOf, someOf } from '../../../../src/codec/english.ts';
import { personOf } from '../../../../src/governance/teams/roster.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import type { Ownership } from '../../../../src/review/who-can/ownership.ts';
import { SUBJECTS_MAX } from '../../../../src/review/who-can/summary.ts';
import { labelled } from '../../../../src/text/terminal.ts';

/** The part of `who-can` about the team that owns the namespace. */
export function ownershipLines(owner: Ownership, committee: readonly string[], namesOrgs: boolean): readonly string[] {
  const { team, members, frozen, policies, breakGlass, brake, readers, operators, stepIn, outsiders } = owner;
  const nameOf = (id: string): string =>
    `${namesOrgs ? id : personOf(id).member}${frozen.includes(id) ? ' (frozen)' : ''}`;
  const names = (ids: readonly string[]): string => allOf(ids.map(nameOf)) || 'nobody';
  return labelled([
    ['Owner', `team ${team}: ${names(members)}`],
    ['Step-in', ...(stepIn === null ? [] : [stepInSentence(stepIn)])],
    ['Approval', ...policies.map(({ name, votes }) => `${votes} (policy ${name})`)],
    ['Break-glass', names(breakGlass)],
    ['Brake', names(brake)],
    ['Reading', `${names(readers)}; an author also reads their own change`],
    ['Committee', `${names(committee)}, whose vote can change the team or its policy, or step in for the team`],
    ['Operators', ...when(operators.length > 0, `${names(operators)}, who can freeze the keys of the team`)],
    [
      'Outsiders',
      ...when(outsiders.length > 0, `the ways of ${someOf(outsiders, SUBJECTS_MAX)} above are not the team's`),
    ],
  ]);
}
