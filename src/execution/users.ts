/** What the chain knows of a Kubernetes user: the member and the company that answer for it. */
import type { Person } from '../governance/author.ts';
import { forAnybody } from '../governance/deployers/entries.ts';
import { canVote } from '../governance/electors.ts';
import { matchedPolicies } from '../governance/match.ts';
import type { Policy } from '../governance/policy.ts';
import { HELM_RELEASE } from '../governance/rights.ts';
import type { Proposal } from '../modules/proposals/types.ts';
import type { Sha256 } from '../ports/crypto.ts';
import type { Member, UserBinding } from '../types/chain.ts';
import type { ChangeAttributes } from '../types/change.ts';
import type { GrantList } from '../types/grant.ts';
import { SINCE_VERSION } from '../types/rules.ts';
import { organisation, organisations } from './active-config.ts';
import type { ReadDocuments } from './documents.ts';
import type { Execution } from './execution.ts';
import { formerUserBindingKey, userBindingKey } from './state-keys.ts';
import { candidatePolicies } from '../governance/matching/policy-index.ts';

/** The state, and the rules by which it is read. */
export interface Ruled {
  readonly docs: ReadDocuments;
  readonly sha256: Sha256;
  readonly appVersion: number;
}

export const ruled = ({ docs, chain, appVersion }: Execution): Ruled => ({ docs, sha256: chain.sha256, appVersion });

/** A Kubernetes user with a right that ends when this member leaves. Without one, it is the member to whom the user is or was mapped. */
export interface NamedUser {
  readonly user: string;
  readonly member?: Person | null | undefined;
}

const personOf = (binding: UserBinding | undefined): Person | undefined =>
  binding?.member ? { org: binding.org, member: binding.member } : undefined;

const memberNow = (docs: ReadDocuments, { org, member }: Person): Member | undefined =>
  organisation(docs, org)?.members.find(({ name }) => name === member);

export function hasLeft(docs: ReadDocuments, sha256: Sha256, cluster: string, { user, member }: NamedUser): boolean {
  const binding =
    docs.get(userBindingKey(sha256, cluster, user)) ?? docs.get(formerUserBindingKey(sha256, cluster, user));
  const person = member ?? personOf(binding);
  return person !== undefined && memberNow(docs, person) === undefined;
}

/** A member who has left still counts, because that user was a person. */
export function isVoter(docs: ReadDocuments, sha256: Sha256, { cluster, user }: ChangeAttributes): boolean {
  const person = personOf(docs.get(userBindingKey(sha256, cluster, user)));
  return person !== undefined && (memberNow(docs, person)?.roles.includes('member') ?? true);
}

/** The user of a request, if it is a ServiceAccount with its own token, and no voter. */
export const controllerOf = (docs: ReadDocuments, sha256: Sha256, request: ChangeAttributes): string | undefined =>
  request.credential === 'token' && !isVoter(docs, sha256, request) ? request.user : undefined;

/** Whether the rights of an approval stay with the company that proposed it. An organisation without voters only runs a node. */
export const separatesCompanies = ({ docs, appVersion }: Omit<Ruled, 'sha256'>): boolean =>
  appVersion >= SINCE_VERSION.fewerRights && organisations(docs).filter(canVote).length > 1;

/** The policies that hold for a request. They may still name a member who has left, but no longer leave Helm's Secrets to that user. */
export function policiesFor(
  { docs, sha256, appVersion }: Ruled,
  policies: readonly Policy[],
  request: ChangeAttributes,
): readonly Policy[] {
  const { secretType, cluster, user } = request;
  const isOfLeaver =
    secretType === HELM_RELEASE && appVersion >= SINCE_VERSION.fewerRights && hasLeft(docs, sha256, cluster, { user });
  if (!isOfLeaver) return matchedPolicies(policies, request);
  return candidatePolicies(policies, request).filter(
    (one) => matchedPolicies([{ ...one, spec: forAnybody(one.spec) }], request).length > 0,
  );
}

/**
 * The member with whom the deployer of a new proposal loses its rights. The proposer states that user, so one whom nobody answers for counts as the
 * proposer's, unless voters approve it as the applier.
 */
export function deployerMemberOf(
  docs: ReadDocuments,
  sha256: Sha256,
  { cluster, requester: { org, member } }: Pick<Proposal, 'cluster' | 'requester'>,
  { deployer, applier }: GrantList,
): Person | undefined {
  const binding = docs.get(userBindingKey(sha256, cluster, deployer));
  if (binding !== undefined) return personOf(binding);
  return applier === undefined && org !== null && member !== null ? { org, member } : undefined;
}
