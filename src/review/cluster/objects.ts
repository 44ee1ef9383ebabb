/** Names and lists of Kubernetes objects, as kubectl writes them. */
import { textAt } from '../../change/json.ts';
import type { Json } from '../../types/json.ts';

/** Of the gate's webhook configuration. */
export const DEFAULT_GATE_NAME = 'kubectl-chain';

export const nameOf = (object: Json): string => textAt(object, 'metadata', 'name');
export const namespaceOf = (object: Json): string => textAt(object, 'metadata', 'namespace');

/** `pods`, `deployments.apps`. */
export const qualifiedResource = ({ group, resource }: Readonly<Record<'group' | 'resource', string>>): string =>
  group === '' ? resource : `${resource}.${group}`;

export const isDefinition = ({ group, resource }: Readonly<Record<'group' | 'resource', string>>): boolean =>
  group === 'apiextensions.k8s.io' && resource === 'customresourcedefinitions';

export const asList = <T>(items: readonly T[]) => ({ apiVersion: 'v1', kind: 'List', items });

/** A resource as the API server serves it. */
export interface ServedResource {
  readonly group: string;
  readonly version: string;
  readonly resource: string;
  readonly kind: string;
  readonly isNamespaced: boolean;
}
