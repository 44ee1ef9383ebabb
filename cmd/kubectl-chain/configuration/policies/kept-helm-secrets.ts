/** What former deployers keep of Helm's Secrets. That right comes from the approvals of their releases, which a vote on the policy does not end. */
import type { DeployerEntry } from '../../../../src/governance/deployers/entries.ts';
import { matchesAnyGlob } from '../../../../src/governance/pattern.ts';
import type { PolicySpec } from '../../../../src/governance/policy.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { appVersionInForce } from '../../core/chain/app-version.ts';
import { clusterOf, withClusterContext, type Session } from '../../core/chain/session.ts';
import { registeredClusters } from '../../core/chain/state-documents.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { subjectOf } from '../../core/cluster/rbac.ts';
import { deployerNames } from '../../core/coverage/deployers.ts';
import { distinct } from '../../core/coverage/selectors.ts';
import { orUndefined } from '../../core/terminal/or-undefined.ts';
import { readApprovalRights } from '../../core/who-can/read-approvals.ts';
import { storageEndText } from '../../core/who-can/right-rows.ts';

/** `former`: one entry for each user, with the namespaces that it loses. */
export async function keptHelmSecrets(
  session: Session,
  spec: PolicySpec,
  former: readonly DeployerEntry[],
): Promise<readonly string[]> {
  const lines: string[] = [];
  for (const entry of former) {
    const who = deployerNames([entry]).join(', ');
    const kept = await keptReleases(withClusterContext(session), spec, entry).catch(orUndefined);
    const others = kept?.isComplete ? [] : [await generalRule(session)];
    for (const release of [...(kept?.releases ?? []), ...others])
      lines.push(`${who} can still write the Helm Secrets of ${release}`);
  }
  return distinct(lines);
}

/** The releases as `who-can` finds them. Undefined if the voter cannot look for them. */
async function keptReleases(
  session: Session,
  { clusters }: PolicySpec,
  { users: [user] = [], namespaces = ['*'] }: DeployerEntry,
): Promise<{ readonly releases: readonly string[]; readonly isComplete: boolean } | undefined> {
  if (user === undefined || [user, ...namespaces].some((name) => name.includes('*'))) return undefined;
  if ((session.options.server ?? session.context.server) === '') return undefined;
  const [cluster, all] = await Promise.all([clusterOf(session), registeredClusters(session.reader)]);
  let isComplete = all.every((other) => other === cluster.name || !matchesAnyGlob(clusters, other));
  const kube = new KubeApi(session.terminal, { requestTimeout: '10s', ...session.options });
  const releases: string[] = [];
  for (const namespace of namespaces) {
    const { rights, unread } = await readApprovalRights(session, kube, { cluster }, namespace);
    isComplete &&= unread.length === 0;
    for (const one of rights)
      if (one.release !== undefined && one.subject === subjectOf(user))
        releases.push(`${namespace}/${one.release.name} by proposal ${one.proposal}, ${storageEndText(one)}`);
  }
  return { releases, isComplete };
}

async function generalRule({ reader }: Session): Promise<string> {
  return (await appVersionInForce(reader)) < SINCE_VERSION.helmSecretDeadlines
    ? 'each release that they proposed or were the --applier of, until its next release'
    : 'each release that they proposed, until its rollback deadline; as its --applier, until its next release';
}
