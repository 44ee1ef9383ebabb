/** Whether the secret of a gate can be replaced without locking the API server out. */
import { fileSecretOf } from '../../../../src/change/index.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { KubeApi } from '../cluster/kube-api.ts';
import type { SecretReport } from './path-keys.ts';
import { hasStaticGuard } from './static-guard.ts';
import type { Obstacle } from './verified-gate.ts';

interface SecretObstacle extends Obstacle {
  readonly remedy: string;
}

const STATIC_GUARD: SecretObstacle = {
  obstacle: 'the file of the static guard contains the secret, and the API server would go on using it',
  remedy:
    'Remove that file from every API server, run `kubectl chain install --new-secret --static-guard FILE`, and put the new file in its place.',
};

/** `urls`: by webhook. */
export async function secretObstacle(
  kube: KubeApi,
  record: ClusterRecord,
  urls: ReadonlyMap<string, string>,
  reports: readonly SecretReport[],
): Promise<SecretObstacle | undefined> {
  const unable = reports.find(({ followsGate }) => !followsGate);
  if (unable !== undefined)
    return {
      obstacle: `${unable.node} has no access to the cluster, so it cannot learn a new secret`,
      remedy:
        'Set cluster.kubeconfig in its node.yaml, restart it, and run `kubectl chain install --new-secret`. Or see "Replace the secret of a webhook" in docs/operate/node.md.',
    };
  // An observer that is down reads the gate when it starts. Of any other node, nobody knows whether it can.
  const silent = record.hooks
    .filter(({ name }) => fileSecretOf(urls.get(name) ?? '') !== '')
    .flatMap(({ orgs }) => orgs)
    .find((org) => !record.observers.includes(org) && !reports.some((report) => report.org === org));
  if (silent !== undefined)
    return {
      obstacle: `the node of ${silent} has not reported whether it can learn a new secret`,
      remedy: 'When `kubectl chain status` shows that node as ready, run `kubectl chain install --new-secret`.',
    };
  return (await hasStaticGuard(kube, record)) ? STATIC_GUARD : undefined;
}

/** For a command that replaces the secret without being asked to, and so must not fail because of it. */
export function blindNode(reports: readonly SecretReport[]): SecretObstacle | undefined {
  const blind = reports.find(({ problem }) => problem !== '');
  return (
    blind && {
      obstacle: `${blind.node} cannot read the webhook configurations: ${blind.problem}`,
      remedy: 'When it can, run `kubectl chain install --new-secret`.',
    }
  );
}
