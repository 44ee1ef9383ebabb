/** A pipeline's key names the author of a change, but it is no person. This finds the policies for which one voter is then enough. */
import { firstOf } from '../../codec/english.ts';
import { seatsOf } from '../../governance/approvers.ts';
import type { Person } from '../../governance/author.ts';
import { electorsOf, isProposer, thresholdsOf } from '../../governance/electors.ts';
import { requirementsOf } from '../../governance/requirement.ts';
import { tally } from '../../governance/tally.ts';
import { idOf, personOf, rosterOf, terminalsOnly, voterIds } from '../../governance/teams/roster.ts';
import type { Claim, Vote } from '../../modules/proposals/types.ts';
import type { Hash, LeafIndex } from '../../types/brand.ts';
import { when } from '../configuration/change-review.ts';
import type { Staff } from '../chain/staff.ts';
import { distinct } from '../coverage/selectors.ts';

type NamedSpec = Staff['policies'][number];

export const WITH_PIPELINE = 'one person and a pipeline';

const APPROVAL = { choice: 'approve', sequence: 1, reason: '', atMs: 0, leaf: 0 as LeafIndex } as const;

/** Whether the chain would approve a proposal of `author` that has no ballot but that of `voter`. */
function approvalTest({ orgs, teams }: Staff, policy: NamedSpec): (author: Claim) => (voter: Person) => boolean {
  const electors = electorsOf(orgs);
  const requirements = requirementsOf([{ ...policy, digest: '' as Hash }]);
  const thresholds = thresholdsOf(orgs, electors);
  const terms = { origin: 'propose', reason: 'given', electors, thresholds, requirements } as const;
  return (author) => {
    const requester = { user: '', org: author.org, member: author.member };
    const roster = rosterOf(requirements, orgs, teams, requester);
    return (voter) => {
      const votes: readonly Vote[] = [{ ...voter, ...APPROVAL }];
      return tally({ ...terms, requester, roster, claims: [author], votes }, () => 1).kind === 'approved';
    };
  };
}

interface Pair {
  readonly policy: string;
  readonly pipeline: string;
  readonly voter: string;
}

function pairsOf(staff: Staff, pipelines: readonly Person[]): readonly Pair[] {
  const enforced = pipelines.length === 0 ? [] : staff.policies.filter(({ spec }) => spec.mode !== 'warn');
  return enforced.flatMap((policy) => {
    // One ballot fills one seat. This spares a large company a count for each voter under the policy of each team.
    if (seatsOf(policy.spec.require.approvers) > 1) return [];
    const isApproved = approvalTest(staff, policy);
    return pipelines.flatMap((pipeline) =>
      voterIds(policy.spec.require.passkeys === undefined ? staff.orgs.map(terminalsOnly) : staff.orgs)
        .map(personOf)
        .filter(isApproved({ ...pipeline, sequence: 0, nonVoting: true }))
        .map((voter) => ({ policy: policy.name, pipeline: idOf(pipeline), voter: idOf(voter) })),
    );
  });
}

const pipelinesOf = ({ orgs }: Staff): readonly Person[] =>
  orgs.flatMap(({ name: org, members }) =>
    members
      .filter((one) => isProposer(one) && !one.roles.includes('member'))
      .map(({ name }) => ({ org, member: name })),
  );

/** One line for each policy that a pipeline's key and one voter can meet. With `before`, only for those who could not do so before. */
export function pipelineWarnings(staff: Staff, before?: Staff): readonly string[] {
  const known = new Set(before && pairsOf(before, pipelinesOf(before)).map((pair) => JSON.stringify(pair)));
  const pairs = pairsOf(staff, pipelinesOf(staff)).filter((pair) => !known.has(JSON.stringify(pair)));
  return [...Map.groupBy(pairs, ({ policy }) => policy)].map(([policy, some]) => {
    const names = (side: keyof Pair): string => firstOf(distinct(some.map((pair) => pair[side]))).join(', ');
    return `${WITH_PIPELINE} can meet policy ${policy}: if ${names('pipeline')} proposes a change, one vote is enough (${names('voter')}), even from the person who started the pipeline`;
  });
}

/** For a new version of a policy that needs two people only because no pipeline has a key yet. */
export function futurePipelineNotes(staff: Staff, policy: NamedSpec): readonly string[] {
  const isApproved = approvalTest(staff, policy);
  const canActAlone = voterIds(staff.orgs.map(terminalsOnly))
    .map(personOf)
    .some((voter) => isApproved({ ...voter, sequence: 0 })(voter));
  const imagined = staff.orgs.map(({ name }) => ({ org: name, member: '' }));
  return when(
    !canActAlone && pairsOf({ ...staff, policies: [policy] }, imagined).length > 0,
    `if a pipeline gets a key, ${WITH_PIPELINE} can meet this policy`,
  );
}
