import type { ChainReader } from '../../../client/reader.ts';
import { counted } from '../../../codec/english.ts';
import { isEnforcedIn } from '../../../governance/match.ts';
import type { Policy, PolicySpec } from '../../../governance/policy.ts';
import { observersNeeded } from '../../../execution/active-config.ts';
import { listOf } from '../../../execution/lists.ts';
import { KEY } from '../../../execution/state-keys.ts';
import { organisationsOf } from '../../../governance/replicas.ts';
import { faultyMax } from '../../../math/quorum.ts';
import { enforcedAdoptions } from '../../../modules/baselines/adoption.ts';
import { baselineProgress, hasFinished } from '../../../modules/baselines/baseline-report.ts';
import type { BaselineProgress } from '../../../modules/baselines/types.ts';
import { clusterRecords, evaluateOnState } from '../../chain/state-documents.ts';
import { when } from '../change-review.ts';
import type { ReviewContext } from '../review-context.ts';

/** For a policy that adopts: what that allows, and what the observers of each cluster have listed and attested. */
export async function baselineNotes(
  context: ReviewContext,
  policy: string,
  spec: PolicySpec,
): Promise<readonly string[]> {
  const {
    sources: { reader },
    proposal,
  } = context;
  const moment =
    proposal === undefined ? 'exists when this proposal is opened' : `existed at record ${proposal.openedLeaf}`;
  const accepted = `baseline: every object that ${moment} is accepted as it is, unless it changes before the vote ends or has a finding`;
  // An ended proposal may have had other rules, and today's observers say nothing about it.
  if (!context.isPending) return [accepted];
  const effect =
    spec.binding === 'result'
      ? 'deployers may restore an object to that state, until a newer one is accepted'
      : 'a rollback to that state still needs votes, because the approval scope (binding) is not result';
  const companies = organisationsOf((await context.document(KEY.validators)) ?? []).length;
  const clusters = await clusterRecords(reader);
  const details = await evaluateOnState(reader, (docs) =>
    clusters
      .filter(({ name }) => isEnforcedIn(spec, name))
      .flatMap((cluster) =>
        [
          ...when(
            cluster.observers.length <= faultyMax(companies),
            `it has ${counted(cluster.observers.length, 'observer')}, too few to rule out a false baseline`,
          ),
          ...(proposal === undefined
            ? []
            : [
                revisionsText(
                  baselineProgress(docs, cluster.name, { policy, proposal: proposal.id }),
                  observersNeeded(companies, cluster),
                ),
              ]),
        ].map((text) => `baseline of cluster ${cluster.name}: ${text}`),
      ),
  );
  return [`${accepted}; ${effect}`, ...details];
}

function revisionsText({ observers }: BaselineProgress, needed: number): string {
  if (observers.length === 0) return "the cluster's objects have not been listed yet";
  const lists = Map.groupBy(
    observers,
    ({ listed, revision }) => `${counted(listed, 'object')} at revision ${revision}`,
  );
  const texts = [...lists].map(([list, by]) => `${list} (${by.map(({ org }) => org).join(', ')})`);
  return `${texts.join(', ')}; ${counted(needed, 'observer')} must confirm each object`;
}

/** How far the baseline of a policy in force is, a line for each cluster. */
export function baselineStatus(reader: ChainReader, policy: Policy): Promise<readonly string[]> {
  return evaluateOnState(reader, (docs) =>
    enforcedAdoptions(docs, [policy]).flatMap((adoption) =>
      listOf(docs, KEY.clusters)
        .filter((cluster) => isEnforcedIn(policy.spec, cluster))
        .map((cluster) => {
          const { observers, adopted } = baselineProgress(docs, cluster, adoption);
          const finished = observers
            .filter(hasFinished)
            .map(({ org, listed, revision }) => `${org} (listed ${listed} at revision ${revision})`);
          return `baseline of cluster ${cluster}: ${counted(adopted, 'object')} adopted; finished: ${finished.join(', ') || 'no observer yet'}`;
        }),
    ),
  );
}
