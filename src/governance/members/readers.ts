// This file names the people who may read the values in a body. A node stores these names with the body, in the same
// list as the organisations, so they reach its replicas and backups, and outlast the policy.

import { committeeOf } from '../electors.ts';
import { editOf, withoutExemptions } from '../governed-object.ts';
import { isAbout } from '../match.ts';
import type { Policy, PolicySpec } from '../policy.ts';
import { ownerOf } from '../teams/owners.ts';
import { idOf } from '../teams/roster.ts';
import type { OrgId } from '../../types/brand.ts';
import type { Member, Organisation, Team } from '../../types/chain.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import { candidatePolicies } from '../matching/policy-index.ts';

/** Auditors read every body. If they are named, the list is complete, and nobody has to look for further readers. */
export const AUDITORS = 'reader/auditors';
export const VOTERS = 'reader/voters';
const COMMITTEE = 'reader/committee';
export const PROPOSERS = 'reader/proposers';

export const memberAsReader = (org: OrgId, member: string): string => `reader/member/${idOf({ org, member })}`;
const votersOfOrg = (org: OrgId): string => `reader/voters/${org}`;
/** A team, or `ORG/MEMBER`. */
const approver = (name: string): string => `reader/approver/${name}`;

export const isReaderName = (name: string): boolean => name.startsWith('reader/');

type Votes = Pick<PolicySpec['require'], 'approvals' | 'approvers' | 'committee' | 'requiredOrgs' | 'veto'>;

/** Everybody whose ballot can count for this requirement. The committee also reads what belongs to a team. */
export function votersOn(votes: Votes & { readonly team?: string | undefined }): readonly string[] {
  const { approvals, approvers = [], committee, team, requiredOrgs, veto } = votes;
  const named = approvers.flatMap(({ teams, members }) => [...teams, ...members]).map(approver);
  if (committee) return [COMMITTEE, ...named];
  if (approvals > 0) return [VOTERS];
  return [...named, ...[...requiredOrgs, ...veto].map(votersOfOrg), ...(team === undefined ? [] : [COMMITTEE])];
}

/**
 * Those who vote on this write, or on an edit of its object, which would show them the same values. That includes the
 * writes of exempt users, and those that a policy only warns about.
 */
export function votersOnWrite(policies: readonly Policy[], write: ChangeAttributes): readonly string[] {
  const isOwned = ownerOf(policies, write.cluster, write.namespace) !== undefined;
  return candidatePolicies(policies, write).flatMap(({ spec, digest }) => {
    // A trial for the whole company must not open a team's contents to it.
    if (isOwned && spec.mode === 'warn') return [];
    if (spec.when !== undefined && write.unmet?.includes(digest) === true) return [];
    const whole = withoutExemptions(spec);
    const withAnyPath = { ...whole, match: whole.match.map(({ paths: _paths, ...entry }) => entry) };
    return isAbout(whole, write) || isAbout(withAnyPath, editOf(write))
      ? votersOn({ ...spec.require, team: spec.owner })
      : [];
  });
}

/** All names that stand for this member. */
export function namesOfReader(organisation: Organisation, member: Member, teams: readonly Team[]): readonly string[] {
  const [org, { name, roles }] = [organisation.name, member];
  const id = idOf({ org, member: name });
  const own = teams.filter(({ members }) => members.includes(id)).map((team) => team.name);
  return [
    memberAsReader(org, name),
    ...(roles.includes('member') ? [VOTERS, votersOfOrg(org), ...[id, ...own].map(approver)] : []),
    ...(committeeOf(organisation).includes(member) ? [COMMITTEE] : []),
    ...(roles.includes('proposer') ? [PROPOSERS] : []),
    ...(roles.includes('auditor') ? [AUDITORS] : []),
  ];
}
