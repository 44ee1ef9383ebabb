/** What the owner of a voting page can approve in a namespace, by turning the touches of passkeys into ballots. */
import { awaitsClaim, type Person } from '../../governance/author.ts';
import { electorsOf, thresholdsOf } from '../../governance/electors.ts';
import { capOf } from '../../governance/members/passkeys.ts';
import { progressOf } from '../../governance/progress/progress.ts';
import { requirementsOf } from '../../governance/requirement.ts';
import { personOf, rosterOf, voterIds } from '../../governance/teams/roster.ts';
import type { Proposal, Requirement, Vote } from '../../modules/proposals/types.ts';
import type { Hash, LeafIndex } from '../../types/brand.ts';
import type { Organisation, Team } from '../../types/chain.ts';
import { ANY, enforcer, matching, narrowed, requestOf, type NamedSpec, type Rules } from '../coverage/requests.ts';

const WRITES = ['CREATE', 'UPDATE', 'DELETE'] as const;
const APPROVAL = { choice: 'approve', sequence: 1, reason: '', atMs: 0, leaf: 0 as LeafIndex } as const;

/** The requirements of the changes on which passkeys may vote. A further policy without passkeys turns them off for all that it covers. */
export function requirementsWithPasskeys(rules: Rules, namespace: string): readonly (readonly Requirement[])[] {
  const together = (own: NamedSpec) =>
    own.spec.match.flatMap((entry) =>
      (entry.resources ?? [{ group: ANY, resource: ANY }])
        .flatMap((kind) => (entry.operations ?? WRITES).map((operation) => ({ ...kind, operation })))
        .flatMap((probe) => narrowed(requestOf(rules, namespace, probe), entry))
        .filter((request) => matching({ ...rules, policies: [own] }, request).length > 0)
        .map((request) => [own, ...rules.policies.filter((one) => enforcer({ ...rules, policies: [one] }, request))]),
    );
  const all = rules.policies
    .filter(({ spec }) => spec.require.passkeys !== undefined)
    .flatMap(together)
    .map((policies) => requirementsOf(policies.map((policy) => ({ ...policy, digest: '' as Hash }))))
    .filter((requirements) => capOf(requirements) > 0);
  return [...new Map(all.map((one) => [one.map(({ policy }) => policy).join(), one])).values()];
}

export interface Electorate {
  readonly orgs: readonly Organisation[];
  readonly teams: readonly Team[];
}

/** Who asks for the change. `user`: a refused request, which nobody signs. `proposer`: a key without a vote. `voter`: also approves it in a terminal. */
export type Asker = Omit<Proposal['requester'], 'user'> & { readonly as: 'user' | 'proposer' | 'voter' };

/** How many other people must still approve in a terminal after this page has cast all that it may. Infinity if the asker would have to sign. */
export function terminalsNeeded(
  { orgs, teams }: Electorate,
  ofPage: Organisation,
  requirements: readonly Requirement[],
  { org, member, as }: Asker,
): number {
  const electors = electorsOf(orgs);
  const requester = { user: '', org, member };
  const signers = as === 'user' || org === null || member === null ? [] : [{ org, member }];
  const proposal = {
    ...(as === 'user'
      ? ({ origin: 'refusal', reason: '' } as const)
      : ({ origin: 'propose', reason: 'given' } as const)),
    requester,
    claims: signers.map((one) => ({ ...one, sequence: 0, ...(as === 'proposer' && { nonVoting: true as const }) })),
    electors,
    thresholds: thresholdsOf(orgs, electors),
    roster: rosterOf(requirements, orgs, teams, requester),
    requirements,
  };
  if (awaitsClaim(proposal)) return Infinity;
  const organisation = (name: string) => orgs.find((one) => one.name === name);
  const missingAfter = (people: readonly Person[]): number => {
    const votes = people.map((person): Vote => ({ ...person, ...APPROVAL }));
    return Math.max(...requirements.map((one) => progressOf({ ...proposal, votes }, one, organisation).missing));
  };
  const own = as === 'voter' ? signers : [];
  // The page casts no more than the cap, and only for its own organisation.
  const colleagues = voterIds([ofPage])
    .map(personOf)
    .filter((one) => !own.some((signer) => signer.org === one.org && signer.member === one.member));
  return Math.max(0, missingAfter(own) - capOf(requirements), missingAfter([...own, ...colleagues]));
}
