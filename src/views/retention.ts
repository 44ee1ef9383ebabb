// This file decides whether a node keeps the values of a write, and for how long. `readers.ts` decides who may read them.

import { concernsObject, editOf } from '../governance/governed-object.ts';
import { matchesAnyGlob } from '../governance/pattern.ts';
import type { Policy } from '../governance/policy.ts';
import { ungovernedRetentionMs } from '../ledger/params-range.ts';
import type { ChainParams } from '../types/chain.ts';
import type { ChangeAttributes } from '../types/change.ts';

const SCALED = ['deployments', 'replicasets', 'statefulsets'];
const POD_OWNERS = [...SCALED, 'daemonsets', 'jobs', 'cronjobs'];

/** How long a node keeps the values of a write. Undefined if it keeps none. */
export function retentionMs(
  params: ChainParams,
  policies: readonly Policy[],
  write: ChangeAttributes,
): number | undefined {
  if (concernsObject(policies, write)) return params.bodyRetentionMs;
  const isKept = matchesAnyGlob(params.valuesKeptIn ?? [], write.namespace) || explainsOthers(policies, write);
  return isKept ? ungovernedRetentionMs(params) : undefined;
}

/** Observers need the earlier versions of these objects to judge governed ones: CRDs, autoscalers, and the owners of Pods. */
function explainsOthers(policies: readonly Policy[], write: ChangeAttributes): boolean {
  const isConcerned = (group: string, resource: string): boolean =>
    concernsObject(policies, editOf({ ...write, group, resource }));
  switch (write.group) {
    case 'apiextensions.k8s.io':
      return policies.length > 0;
    case 'autoscaling':
      return SCALED.some((resource) => isConcerned('apps', resource));
    case 'apps':
    case 'batch':
      return POD_OWNERS.includes(write.resource) && isConcerned('', 'pods');
    default:
      return false;
  }
}
