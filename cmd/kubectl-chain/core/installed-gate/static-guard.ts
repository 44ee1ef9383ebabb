/** The API does not list static webhooks, so each is asked: a dry run of a webhook configuration with the canary's name, which only its webhook refuses. */
import { canaryName, staticGuardEntryName } from '../../../../src/change/index.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { KubeApi } from '../cluster/kube-api.ts';
import { CONFIGURATION_TYPE } from '../../../../src/review/cluster/configurations.ts';
import { refusalOf } from './writes.ts';

/** Undefined if the canary was admitted. */
export function staticGuardRefusal(kube: KubeApi, hook: string): Promise<string | undefined> {
  const canary = JSON.stringify({ ...CONFIGURATION_TYPE, metadata: { name: canaryName(hook) }, webhooks: [] });
  return refusalOf(kube.run(['create', '--dry-run=server', '--output=name', '--filename=-'], canary));
}

/** Also true if the static guard is there but gets no answer. */
export async function hasStaticGuard(kube: KubeApi, { hooks }: ClusterRecord): Promise<boolean> {
  const refusals = await Promise.all(hooks.map(({ name }) => staticGuardRefusal(kube, name)));
  return refusals.some((refusal) => refusal?.includes(staticGuardEntryName('')));
}
