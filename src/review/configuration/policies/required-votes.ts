import { isDeepStrictEqual } from 'node:util';
import { counted } from '../../../codec/english.ts';
import type { PolicySpec } from '../../../governance/policy.ts';
import type { Organisation } from '../../../types/chain.ts';
import { when } from '../change-review.ts';
import { approversText } from '../../../governance/approvers.ts';
import { passkeysText } from './passkey-notes.ts';
import { teamRule } from '../../../governance/teams/owners.ts';

/** The organisations that can vote. */
export type Electorate = readonly Pick<Organisation, 'name' | 'votesRequired'>[];

/** Always the keys of two people: a cluster administrator can make any user name the author of a change. */
export function requiredVotes([first, ...others]: Electorate): Partial<PolicySpec['require']> {
  if (first === undefined || others.length > 0)
    return { approvals: 2, excludeAuthor: others.length > 1 ? 'org' : 'none' };
  // The company stays required when others join.
  const company = { approvals: 1, requiredOrgs: [first.name] };
  return first.votesRequired > 1
    ? { ...company, excludeAuthor: 'none' }
    : { ...company, excludeAuthor: 'person', signedAuthor: true };
}

/** The team whose rule this is, if it asks for no other votes. */
export function teamOfRule(require: PolicySpec['require']): string | undefined {
  const { reason: _reason, passkeys: _passkeys, ...votes } = require;
  const team = votes.approvers?.[0]?.teams[0];
  return team !== undefined && isDeepStrictEqual(votes, teamRule(team)) ? team : undefined;
}

export const teamRuleText = (team: string): string =>
  `two people: its author and a member of team ${team}, or two members of that team`;

/** It continues a sentence about the votes. */
export const passkeysClause = ({ passkeys }: PolicySpec['require']): string =>
  passkeys === undefined ? '' : `; ${passkeysText(passkeys)}`;

export const votesText = (require: PolicySpec['require'], orgs: Electorate): string =>
  approvalsText(require, orgs) + passkeysClause(require);

function approvalsText(require: PolicySpec['require'], [first, ...others]: Electorate): string {
  const team = teamOfRule(require);
  if (team !== undefined) return teamRuleText(team);
  const { approvals, approvers, committee, excludeAuthor, requiredOrgs, veto, signedAuthor } = require;
  const isSole = first !== undefined && others.length === 0;
  const orgs = isSole
    ? counted(first.votesRequired, committee ? 'committee member' : 'member')
    : counted(approvals, 'organisation');
  return [
    `the approval of ${[...when(approvals > 0, orgs), ...(approvers ? [approversText(approvers)] : [])].join(' and ')}`,
    ...when(committee === true && !isSole, 'each by its committee'),
    ...when(excludeAuthor === 'person', 'not counting the author'),
    ...when(excludeAuthor === 'org' && !isSole, "not counting the author's organisation"),
    ...when(signedAuthor === true, "with the author's signature"),
    ...when(requiredOrgs.length > 0 && !isSole, `with the consent of ${requiredOrgs.join(', ')}`),
    ...when(veto.length > 0, `with a veto for ${veto.join(', ')}`),
  ].join(', ');
}
