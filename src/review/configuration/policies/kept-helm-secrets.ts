/** What former deployers keep of Helm's Secrets. That right comes from the approvals of their releases, which a vote on the policy does not end. */
import type { DeployerEntry } from '../../../governance/deployers/entries.ts';
import { matchesAnyGlob } from '../../../governance/pattern.ts';
import type { PolicySpec } from '../../../governance/policy.ts';
import { SINCE_VERSION } from '../../../types/rules.ts';
import { appVersionInForce } from '../../chain/app-version.ts';
import { readDocument, registeredClusters } from '../../chain/state-documents.ts';
import { subjectOf } from '../../cluster/rbac.ts';
import { deployerNames } from '../../coverage/deployers.ts';
import { distinct } from '../../coverage/selectors.ts';
import { orUndefined } from '../../../errors/or-undefined.ts';
import { readApprovalRights } from '../../who-can/read-approvals.ts';
import { storageEndText } from '../../who-can/right-rows.ts';
import { clusterKey } from '../../../execution/state-keys.ts';
import type { Sources } from '../../sources.ts';

/** `former`: one entry for each user, with the namespaces that it loses. */
export async function keptHelmSecrets(
  sources: Sources,
  spec: PolicySpec,
  former: readonly DeployerEntry[],
): Promise<readonly string[]> {
  const lines: string[] = [];
  for (const entry of former) {
    const who = deployerNames([entry]).join(', ');
    const kept = await keptReleases(sources, spec, entry).catch(orUndefined);
    const others = kept?.isComplete ? [] : [await generalRule(sources)];
    for (const release of [...(kept?.releases ?? []), ...others])
      lines.push(`${who} can still write the Helm Secrets of ${release}`);
  }
  return distinct(lines);
}

/** The releases as `who-can` finds them. Undefined if the voter cannot look for them. */
async function keptReleases(
  sources: Sources,
  { clusters }: PolicySpec,
  { users: [user] = [], namespaces = ['*'] }: DeployerEntry,
): Promise<{ readonly releases: readonly string[]; readonly isComplete: boolean } | undefined> {
  if (user === undefined || [user, ...namespaces].some((name) => name.includes('*'))) return undefined;
  const kube = sources.clusters?.open();
  const [name, all] = await Promise.all([sources.clusters?.current(), registeredClusters(sources.reader)]);
  const cluster = name && (await readDocument(sources.reader, clusterKey(name)));
  if (!kube || !cluster) return undefined;
  let isComplete = all.every((other) => other === cluster.name || !matchesAnyGlob(clusters, other));
  const releases: string[] = [];
  for (const namespace of namespaces) {
    const { rights, unread } = await readApprovalRights(sources, kube, { cluster }, namespace);
    isComplete &&= unread.length === 0;
    for (const one of rights)
      if (one.release !== undefined && one.subject === subjectOf(user))
        releases.push(`${namespace}/${one.release.name} by proposal ${one.proposal}, ${storageEndText(one)}`);
  }
  return { releases, isComplete };
}

async function generalRule({ reader }: Sources): Promise<string> {
  return (await appVersionInForce(reader)) < SINCE_VERSION.helmSecretDeadlines
    ? 'each release that they proposed or were the --applier of, until its next release'
    : 'each release that they proposed, until its rollback deadline; as its --applier, until its next release';
}
