import { utf8Decode } from '../../codec/index.ts';
import { listerOf } from './list-of.ts';
import { Rbac } from './rbac.ts';
import type { ClusterReader } from './reader.ts';
import type { JsonObject } from '../../types/json.ts';
import type { ServedResource } from './objects.ts';

/** What says who may write in a namespace. */
export interface Survey {
  readonly rbac: Rbac;
  /** Resources without a namespace, as `nodes` or `ippools.crd.projectcalico.org`. RBAC does not tell them from the others. */
  readonly clusterScoped: ReadonlySet<string>;
}

/** What a namespace holds, as far as the user may list it. */
export interface Inventory {
  readonly namespace: string;
  readonly objects: readonly { readonly resource: ServedResource; readonly object: JsonObject }[];
  /** Resources that the user may not list: `secrets`, `roles.rbac.authorization.k8s.io`. */
  readonly forbidden: readonly string[];
  /** Other reasons why objects may be missing, in the words of kubectl. */
  readonly errors: readonly string[];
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
