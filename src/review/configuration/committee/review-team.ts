import type { Team } from '../../../types/chain.ts';
import { withRemarks, type ChangeOf, type PartialReview } from '../change-review.ts';
import { compare } from '../comparison.ts';
import type { ReviewContext } from '../review-context.ts';
import { futurePipelineNotes, pipelineWarnings } from '../../who-can/with-pipeline.ts';
import { readStaff, type Staff } from '../../chain/staff.ts';
import { policiesNaming, staffingWarnings } from './staff.ts';

type TeamChange = ChangeOf<'team-put' | 'team-delete'>;

export const teamAfter = (change: TeamChange): Team | undefined =>
  change.type === 'team-put' ? { name: change.name, members: change.members } : undefined;

export async function reviewTeam(context: ReviewContext, change: TeamChange): Promise<PartialReview> {
  const { name } = change;
  const staff = await readStaff(context.sources);
  const after = teamAfter(change);
  const policies = context.isPending ? policiesNaming(staff.policies, name) : [];
  const teams = [...staff.teams.filter((team) => team.name !== name), ...(after ? [after] : [])];
  return compare<Team>(context, change, {
    inForce: staff.teams.find((team) => team.name === name),
    after,
    async *candidates() {
      for await (const [earlier] of context.earlierChanges())
        if (earlier.type === 'team-put' && earlier.name === name) yield { name, members: earlier.members };
    },
    effects: () => ({
      warnings: [
        ...staffingWarnings({ ...staff, teams, policies }),
        ...pipelineWarnings({ ...staff, teams, policies }, { ...staff, policies }),
      ],
    }),
  });
}

/** Adds to the review of a policy who is in the teams that it names, and whether one voter is enough for a change of a pipeline. */
export async function withApprovers(
  context: ReviewContext,
  review: PartialReview,
  policy: Staff['policies'][number],
): Promise<PartialReview> {
  const names = new Set(policy.spec.require.approvers?.flatMap((group) => group.teams));
  const staff = await readStaff(context.sources);
  const teams = [...names].flatMap(
    (name) =>
      (context.changed.get(`team ${name}`) as Team | undefined) ?? staff.teams.find((team) => team.name === name) ?? [],
  );
  const planned = { ...staff, teams, policies: [policy] };
  const withPipeline = pipelineWarnings(planned);
  return withRemarks(review, {
    warnings: [...staffingWarnings(planned), ...withPipeline],
    notes: [
      ...teams.map(({ name, members }) => `team ${name} has ${members.join(', ') || 'nobody'}`),
      ...(withPipeline.length > 0 ? [] : futurePipelineNotes(planned, policy)),
    ],
  });
}
