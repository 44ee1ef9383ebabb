import { allOf, someOf } from '../../../codec/english.ts';
import { ownedNamespaces } from '../../../governance/teams/owners.ts';
import { committeeIds } from '../../../governance/teams/roster.ts';
import { STEP_INS_KEY } from '../../../modules/committee/state-keys.ts';
import { exactDuration } from '../../../text/durations.ts';
import { readStaff } from '../../chain/staff.ts';
import { missingIn, when, yamlDiff, type ChangeOf, type PartialReview } from '../change-review.ts';
import type { ReviewContext } from '../review-context.ts';
import { policiesNaming } from './staff.ts';

const NAMED_MAX = 8;

export async function reviewStepIn(
  context: ReviewContext,
  { team, forMs }: ChangeOf<'step-in'>,
): Promise<PartialReview> {
  const ending = 'unused approvals and access that depend on the committee end';
  if (forMs === 0) return { notes: [`the committee no longer counts as part of team ${team}; ${ending}`] };
  const length = exactDuration(forMs);
  const diff = yamlDiff(undefined, { team, for: length });
  const effect = `for ${length} after the deciding vote, the committee's members count as members of team ${team}`;
  // Today's members say nothing about an ended proposal.
  if (!context.isPending) return { diff, weakenings: [effect] };
  const { orgs, teams, policies } = await readStaff(context.sources);
  const helpers = missingIn(teams.find(({ name }) => name === team)?.members ?? [], committeeIds(orgs));
  const naming = policiesNaming(policies, team);
  const owned = naming.flatMap(({ spec }) => (spec.owner === team ? ownedNamespaces(spec) : []));
  const running = (await context.document(STEP_INS_KEY))?.find((one) => one.team === team);
  return {
    diff,
    weakenings: [
      effect,
      ...when(
        helpers.length > 0 && naming.length > 0,
        `${someOf(helpers, NAMED_MAX)} can then approve changes under ${allOf(naming.map(({ name }) => `policy ${name}`))}, even in open proposals`,
      ),
      ...when(
        helpers.length > 0 && owned.length > 0,
        `they also decide on access, exemptions, brakes and incidents in ${someOf(owned, NAMED_MAX)}, and those on call can open the team's break-glass`,
      ),
    ],
    warnings: [
      ...when(naming.length === 0, `no policy names team ${team}, so this has no effect`),
      ...when(helpers.length === 0, `the whole committee is already in team ${team}, so this has no effect`),
    ],
    notes: [
      ...when(running !== undefined, `this replaces the time that proposal/${running?.proposal} has set`),
      `the team keeps its own rights. When the time is over, ${ending}`,
    ],
  };
}
