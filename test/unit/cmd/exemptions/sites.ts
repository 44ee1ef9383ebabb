import { Rbac } from '../../../../src/review/cluster/rbac.ts';
import type { Site } from '../../../../src/review/cluster/survey.ts';
import type { JsonObject } from '../../../../src/types/json.ts';

export const account = (name: string): string => `system:serviceaccount:ops:${name}`;

export interface Granted {
  readonly user: string;
  /** `GROUP:RESOURCES[:VERBS[:NAMES]]`, with commas. Without verbs: all. */
  readonly rules: readonly string[];
  /** Of the binding; absent: the whole cluster. */
  readonly namespace?: string;
  readonly role?: string;
}

function ruleOf(text: string): JsonObject {
  const [apiGroups = [], resources = [], verbs = ['*'], resourceNames = []] = text
    .split(':')
    .map((part) => part.split(','));
  return { apiGroups, resources, verbs, resourceNames };
}

/** The empty namespace `shop`, in a cluster with this RBAC. */
export function siteOf(grants: readonly Granted[]): Site {
  const bindings = grants.map(({ user, role = user, namespace = '' }) => ({
    metadata: { name: role, namespace },
    roleRef: { kind: 'ClusterRole', name: role },
    subjects: [{ kind: 'User', name: user }],
  }));
  return {
    rbac: new Rbac({
      clusterroles: grants.map(({ user, role = user, rules }) => ({
        metadata: { name: role },
        rules: rules.map(ruleOf),
      })),
      clusterrolebindings: bindings.filter(({ metadata }) => metadata.namespace === ''),
      rolebindings: bindings.filter(({ metadata }) => metadata.namespace !== ''),
    }),
    clusterScoped: new Set(['nodes', 'ippools.net.example']),
    inventory: { namespace: 'shop', objects: [], forbidden: [], errors: [] },
  };
}
