import { note, toPropose, warning, type Problem } from '../../../../src/client/problems/problem.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { command, moment, say } from '../../../../src/text/sentence.ts';
import { timeOf } from '../../../../src/client/time-text.ts';
import { shellWord } from '../../../../src/errors/shell-word.ts';
import { UNIT_MS } from '../../../../src/files/duration.ts';
import { matchesAnyGlob, matchesGlob } from '../../../../src/governance/pattern.ts';
import type { Policy } from '../../../../src/governance/policy.ts';
import { otherRollbackText, rollbackKey } from '../../../../src/modules/admission/other-company-text.ts';
import { tookEffect, type ListedRollback } from '../../../../src/modules/admission/other-company.ts';
import type { OtherCompany } from '../../../../src/types/grant.ts';
import { policiesInForce } from '../../../../src/review/chain/policies-in-force.ts';
import type { Session } from '../../core/chain/session.ts';

const SHOWN_MS = 7 * UNIT_MS.d;

/** All that one user has rolled back of one proposal of another company. */
export interface RollbackJson extends OtherCompany {
  readonly proposal: number;
  readonly cluster: string;
  readonly namespace: string;
  /** Empty if nobody knows it. */
  readonly user: string;
  /** Of the last request. */
  readonly time: string;
  /** The first records of each rollback, without those that were never stored. */
  readonly records: readonly number[];
  readonly text: string;
  /** The entry of a policy by which the user can still do this; null if there is none. */
  readonly deployer: string | null;
}

export async function otherRollbacks(
  session: Session,
  listed: readonly ListedRollback[],
  nowMs: number,
): Promise<readonly RollbackJson[]> {
  const recent = listed.filter((one) => tookEffect(one) && nowMs - one.lastMs < SHOWN_MS);
  const policies = recent.length === 0 ? [] : await policiesInForce(session);
  return [...Map.groupBy(recent, rollbackKey).values()].map((same) => {
    const newest = same[0] as ListedRollback;
    const { proposal, cluster, namespace, user, org, proposerOrg, right } = newest;
    const requests = same.toReversed().flatMap((one) => one.requests);
    const hasMore = same.some((one) => one.hasMore);
    const objects = requests.map(({ object }) => object);
    return {
      proposal,
      cluster,
      namespace,
      user: right === 'unchecked' ? '' : user,
      org,
      proposerOrg,
      right,
      time: timeOf(newest.lastMs),
      records: requests.map(({ leaf }) => leaf),
      text: otherRollbackText({ ...newest, objects, ...(hasMore && { hasMore }) }),
      deployer: right === 'deployer' ? entryFor(newest, policies) : null,
    };
  });
}

function entryFor({ cluster, namespace, user }: ListedRollback, policies: readonly Policy[]): string | null {
  const covers = ({ spec }: Policy): boolean =>
    matchesAnyGlob(spec.clusters, cluster) &&
    spec.match.some(({ namespaces = ['*'] }) => namespace === '' || matchesAnyGlob(namespaces, namespace));
  const entries = policies.filter(covers).flatMap(({ spec }) => spec.deployers ?? []);
  return entries.find((one) => one.anyCompany && matchesGlob(one.user, user))?.user ?? null;
}

export function rollbackProblem(rollback: RollbackJson, namesCluster: boolean): Problem {
  const { text, time, cluster, namespace, right, deployer, records } = rollback;
  const event = say`${text} (${namesCluster ? `cluster ${cluster}, ` : ''}${moment(time)})`;
  if (deployer === null && right === 'deployer') return note('rollback', say`${event}. That right has been taken away`);
  const details = say`For details, run ${command(`kubectl chain show ${records.at(-1)}`)}`;
  if (deployer === null) return warning('rollback', event, ...when(records.length > 0, details));
  const flags = `--remove-deployer ${shellWord(deployer)}${namesCluster ? ` --cluster-name ${cluster}` : ''}`;
  const step =
    namespace === ''
      ? say`remove ${deployer} from the deployers of the policy, and ${toPropose('policy -f FILE', 'run')}`
      : toPropose(`govern ${namespace} ${flags}`, 'run');
  return warning('rollback', event, say`To take the right away, ${step}`);
}
