import { staticGuardEntryName } from '../../../../src/change/index.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { listOf } from '../../../../src/review/cluster/list-of.ts';
import { ADMISSION } from '../../../../src/review/cluster/configurations.ts';
import { installedGuard } from '../../core/installed-gate/gate-update.ts';
import { staticGuardRefusal } from '../../core/installed-gate/static-guard.ts';
import { statusIn } from '../../../../src/review/cluster/api-status.ts';
import type { Layer } from './layer.ts';

/** The protection of the webhooks against removal. */
export async function guardLayers(kube: KubeApi, record: ClusterRecord): Promise<readonly Layer[]> {
  return Promise.all([guardPolicy(kube), staticGuard(kube, record)]);
}

async function guardPolicy(kube: KubeApi): Promise<Layer> {
  const isInstalled = (await installedGuard(kube)) !== 'none';
  const isUnread = !isInstalled && (await listOf(kube, `${ADMISSION}/validatingadmissionpolicies`)) === undefined;
  const layer: Layer = {
    layer: 'guard policy',
    state: isInstalled ? 'ok' : 'missing',
    required: false,
    found: isInstalled
      ? 'blocks accidental changes to the webhook configuration'
      : 'not installed: kubectl chain install --guard',
    notCovered:
      "somebody who announces a change the way install does, or first removes the policy's binding; the API server does not prevent this, but the nodes report it",
  };
  return isUnread ? { ...layer, state: 'unknown', found: 'admission policies cannot be read' } : layer;
}

async function staticGuard(kube: KubeApi, { hooks }: ClusterRecord): Promise<Layer> {
  const answers = await Promise.all(hooks.map(({ name }) => askStatic(kube, name)));
  const proven = answers.filter((answer) => answer === 'refused').length;
  const layer = {
    layer: 'static guard',
    required: false,
    notCovered:
      'somebody who can write files on the hosts of the API servers; an API server that was started without it; API servers other than the one that answered',
  };
  if (answers.includes('unknown') && proven === 0)
    return {
      ...layer,
      state: 'unknown',
      summary: 'not allowed to ask',
      found: 'you are not allowed to test this (it needs the permission to create validatingwebhookconfigurations)',
    };
  if (proven === hooks.length)
    return { ...layer, state: 'ok', found: 'webhook configurations and admission policies go through the gate' };
  const summary = `${proven} of ${hooks.length} webhooks check changes of webhook configurations`;
  return {
    ...layer,
    state: 'missing',
    summary,
    found: `${summary}: kubectl chain install --static-guard FILE (Kubernetes 1.37, or 1.36 with a feature gate)`,
  };
}

async function askStatic(kube: KubeApi, hook: string): Promise<'refused' | 'passed' | 'unknown'> {
  const refusal = await staticGuardRefusal(kube, hook);
  if (refusal === undefined) return 'passed';
  return statusIn(refusal).deniedBy === staticGuardEntryName(hook) ? 'refused' : 'unknown';
}
