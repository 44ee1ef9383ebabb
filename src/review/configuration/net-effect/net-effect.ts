/**
 * Judges a vote on the configuration as a whole, by who can do what before and after it. The voters' review, the report and
 * the feed all ask here. Changes that act once, such as an erasure or a ticket, have no document to compare, and are not judged here.
 */
import { counted } from '../../../codec/english.ts';
import { configurationApprovals } from '../../../governance/requirement.ts';
import { votedCluster } from '../../../modules/committee/clusters.ts';
import type { ConfigPolicy } from '../../../types/chain.ts';
import type { ConfigChange } from '../../../types/config-change.ts';
import { when, withRemarks, type PartialReview } from '../change-review.ts';
import { clusterWeakenings } from '../clusters/review-cluster.ts';
import { configPolicyWeakenings, paramsWeakenings } from '../others/review-params.ts';
import { committeeEffects, fewerPeople, mappingEffects, memberEffects, teamEffects } from './people.ts';
import { exemptionEffects, policyEffects } from './policies.ts';
import { Vote, type Setting, type Step, type StepOf } from './vote.ts';

/** Where several changes are about one document, the last of them has their joint effect. */
export function netEffects(setting: Setting, steps: readonly Step[]): ReadonlyMap<ConfigChange, PartialReview> {
  const vote = new Vote(setting, steps);
  const effects = new Map<ConfigChange, PartialReview>();
  const add = ({ change }: Step, effect: PartialReview): unknown =>
    effects.set(change, withRemarks(effects.get(change) ?? {}, effect));
  for (const step of vote.steps('member')) add(step, memberEffects(vote, step));
  for (const step of vote.steps('binding')) add(step, mappingEffects(vote, step));
  for (const step of vote.steps('team'))
    add(step, teamEffects(vote, step.change.name, step.before?.members, step.after?.members));
  for (const step of vote.steps('committee')) add(step, committeeEffects(vote, step));
  for (const step of vote.steps('votes-required')) add(step, thresholdEffects(step));
  for (const step of vote.steps('policy')) add(step, policyEffects(vote, step));
  for (const step of vote.steps('cluster')) add(step, clusterEffects(step, steps));
  for (const step of vote.steps('params'))
    if (step.before && step.after) add(step, { weakenings: paramsWeakenings(step.before, step.after) });
  for (const step of vote.steps('config-policy')) add(step, configPolicyEffects(setting, step));
  for (const [i, step] of steps.entries())
    if (step.change.type === 'exemption-put') add(step, exemptionEffects(step.change, steps.slice(i + 1)));
  const removal = [
    ...vote.steps('committee'),
    ...vote.steps('member').filter(({ after }) => after?.roles.includes('member') !== true),
  ].at(-1);
  if (removal !== undefined) add(removal, { weakenings: fewerPeople(vote) });
  return effects;
}

function thresholdEffects({ change, before = 0, after = 0 }: StepOf<'votes-required'>): PartialReview {
  const effect = `the vote of ${change.org} needs ${counted(after, 'member')} instead of ${before}, even for open proposals and unused approvals`;
  return { weakenings: when(after < before, effect), notes: when(after > before, effect) };
}

/** A change of a cluster keeps the fields that it leaves out, so the last one does not show the whole result. */
function clusterEffects({ change, before }: StepOf<'cluster'>, steps: readonly Step[]): PartialReview {
  const voted = steps.flatMap(({ change: one }) =>
    one.type === 'cluster-put' && one.cluster.name === change.cluster.name ? one.cluster : [],
  );
  return { weakenings: clusterWeakenings(before, voted.reduce(votedCluster, before) ?? change.cluster) };
}

function configPolicyEffects({ orgs, isOutdated }: Setting, { before, after }: StepOf<'config-policy'>): PartialReview {
  const ruleText = ({ rule }: ConfigPolicy): string =>
    isOutdated ? rule : `${rule} (${configurationApprovals(rule, orgs.length)} of ${orgs.length})`;
  return before && after ? { weakenings: configPolicyWeakenings(before, after, ruleText) } : {};
}
