import { utf8Decode } from '../../codec/index.ts';
import type { Inventory } from './inventory.ts';
import { listerOf } from './list-of.ts';
import { Rbac } from './rbac.ts';
import type { ClusterReader } from './reader.ts';

/** What says who may write in a namespace. */
export interface Survey {
  readonly rbac: Rbac;
  /** Resources without a namespace, as `nodes` or `ippools.crd.projectcalico.org`. RBAC does not tell them from the others. */
  readonly clusterScoped: ReadonlySet<string>;
}

/** One namespace, and who may write in it. */
export interface Site extends Survey {
  readonly inventory: Inventory;
}

export async function surveyOf(kube: ClusterReader, namespaces: readonly string[]): Promise<Survey> {
  const [rbac, { stdout }] = await Promise.all([
    Rbac.read(listerOf(kube), namespaces),
    kube.attempt(['api-resources', '--namespaced=false', '--output=name']),
  ]);
  return { rbac, clusterScoped: new Set(utf8Decode(stdout).split('\n')) };
}
