import { changeTitle } from '../../codec/change-title.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { isAmongGone, isSamePerson, type Gone, type Person } from '../../governance/author.ts';
import type { Policy } from '../../governance/policy.ts';
import { coversPolicies } from '../../governance/requirement.ts';
import { ownerOf } from '../../governance/teams/owners.ts';
import { activePolicies, checkRole, readPolicies, userBindingOf } from '../../execution/active-config.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import { addDue, removeDue } from '../../execution/due.ts';
import { done, type Execution, type Outcome } from '../../execution/execution.ts';
import { addToList, listOf, removeFromList } from '../../execution/lists.ts';
import type { AttestedChange } from '../../types/change.ts';
import { grantCovers, overriddenPolicies } from './coverage.ts';
import { ACCESSES_KEY, accessKey } from './state-keys.ts';
import type { Access, AccessClosePayload, AccessGrant } from './types.ts';
import { repeatKeyOf } from '../emergency/repeated-reviews.ts';
import { actsForCompany } from '../committee/outsiders.ts';
import { actsForTeam } from '../committee/teams.ts';

/** An ended access stays in the state this long, so that notifications can report its last uses and its end. */
const KEPT_MS = 3_600_000;
const RECENT_USES_MAX = 50;
/** The API server reviews a write again at once after a conflict. A later equal one is a new use: a tool may have undone the first. */
const REPEATED_WITHIN_MS = 5_000;

export function openAccesses(docs: ReadDocuments, timeMs: number): readonly Access[] {
  return listOf(docs, ACCESSES_KEY)
    .flatMap((id) => docs.get(accessKey(id)) ?? [])
    .filter(({ untilMs }) => timeMs < untilMs);
}

/** The access that covers this request, and had the votes of all policies that match it. */
export function accessFor(
  docs: ReadDocuments,
  matched: readonly Policy[],
  change: AttestedChange,
  timeMs: number,
): Access | undefined {
  return openAccesses(docs, timeMs).find(
    ({ grant, requirements }) => grantCovers(grant, change) && coversPolicies(requirements, matched),
  );
}

export function isBoundToGrantee(x: Execution, { cluster, user, org, member }: AccessGrant): boolean {
  const binding = userBindingOf(x.docs, x.chain, cluster, user);
  return binding?.org === org && binding.member === member;
}

/** Whether a policy that the grant overrides is new, or has changed since these requirements. */
export const lacksVotes = (x: Execution, grant: AccessGrant, requirements: Access['requirements']): boolean =>
  !coversPolicies(requirements, overriddenPolicies(activePolicies(x), grant));

export function openAccess(x: Execution, access: Access): void {
  addToList(x, ACCESSES_KEY, String(access.proposal));
  putUntil(x, access, access.untilMs);
}

export function useAccess(x: Execution, access: Access, change: AttestedChange, record: number): void {
  const repeatKey = repeatKeyOf(change) ?? null;
  const last = access.recentUses.at(-1);
  if (repeatKey !== null && last?.repeatKey === repeatKey && x.timeMs < last.atMs + REPEATED_WITHIN_MS) return;
  const use = { record, atMs: x.timeMs, title: changeTitle(change.attributes), repeatKey };
  const recentUses = [...access.recentUses, use].slice(-RECENT_USES_MAX);
  x.docs.put(accessKey(access.proposal), { ...access, useCount: access.useCount + 1, recentUses });
}

/** Throws GOVERNANCE_ROLE, GOVERNANCE_ACCESS_REFUSED. */
export function executeAccessClose(x: Execution, { org, member, proposal }: AccessClosePayload): Outcome {
  const refuse = (reason: string): ChainError => new ChainError('GOVERNANCE_ACCESS_REFUSED', { reason });
  const access = openAccesses(x.docs, x.timeMs).find((one) => one.proposal === proposal);
  if (access === undefined) throw refuse(`proposal/${proposal} has no open access`);
  if (!isSamePerson(access.grant, { org, member })) checkRole(x.docs, org, member, 'member', 'operator');
  const problem = closingProblem(x.docs, access, { org, member });
  if (problem !== undefined) throw refuse(problem);
  endAccess(x, access, 'closed');
  return done(proposal);
}

/**
 * Why this member may not close the access. Only organisations that had a say may do that. Any other could keep the
 * grantee out for ever, which the limits of the brake are there to prevent. The same holds for other teams than the owner.
 */
export function closingProblem(docs: ReadDocuments, access: Access, person: Person): string | undefined {
  const { grant, approvers, requirements } = access;
  const closers = new Set([grant.org, ...approvers.map((one) => one.org), ...requirements.flatMap(({ veto }) => veto)]);
  if (!closers.has(person.org))
    return `only ${[...closers].join(', ')} can close it; others can block its use with kubectl chain brake`;
  const policies = readPolicies(docs);
  const teams = [...new Set(grant.namespaces.flatMap((name) => ownerOf(policies, grant.cluster, name) ?? []))];
  if (teams.length === 0 || isSamePerson(grant, person) || actsForCompany(docs, person)) return undefined;
  if (teams.some((team) => actsForTeam(docs, person, team))) return undefined;
  return `only ${grant.member}, team ${teams.join(', team ')}, the committee and operators can close it`;
}

/** Call this after a key freeze or a change of the configuration. `gone`: the members whose signatures no longer count. */
export function revokeAccesses(x: Execution, gone: readonly Gone[]): void {
  for (const access of openAccesses(x.docs, x.timeMs)) {
    const { grant, approvers, requirements } = access;
    const lostSigner = [grant, ...approvers].some((signer) => isAmongGone(gone, signer));
    const leftTeam = approvers.some((approver) => approver.teams.some((team) => !actsForTeam(x.docs, approver, team)));
    if (lostSigner || leftTeam || lacksVotes(x, grant, requirements) || !isBoundToGrantee(x, grant))
      endAccess(x, access, 'revoked');
  }
}

export function revokeAccessesOf(x: Execution, holder: Person): void {
  for (const access of openAccesses(x.docs, x.timeMs))
    if (isSamePerson(access.grant, holder)) endAccess(x, access, 'revoked');
}

/** Due twice: at the end of an access, and when it leaves the state. */
export function expireAccess(x: Execution, proposal: string): void {
  const access = x.docs.get(accessKey(proposal)) as Access;
  if (access.end === undefined) return endAccess(x, access, 'expired');
  x.docs.delete(accessKey(proposal));
  removeFromList(x, ACCESSES_KEY, proposal);
}

function endAccess(x: Execution, access: Access, end: NonNullable<Access['end']>): void {
  putUntil(x, { ...access, end, untilMs: Math.min(access.untilMs, x.timeMs) }, x.timeMs + KEPT_MS);
}

function putUntil(x: Execution, access: Access, dueMs: number): void {
  const id = accessKey(access.proposal);
  x.docs.put(id, access);
  removeDue(x, new Set([id]));
  addDue(x, { dueMs, id });
}
