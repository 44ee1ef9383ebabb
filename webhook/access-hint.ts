import { accountOf } from '../src/governance/accounts.ts';
import { DEFAULT_REPLICAS, attestedReplicas, verbOf } from '../src/change/index.ts';
import type { AttestedChange } from '../src/types/change.ts';
import { SINCE_VERSION } from '../src/types/rules.ts';

/** In an incident one such request is rarely the last, and each would need its own vote. */
export function accessHint(change: AttestedChange, appVersion: number): readonly string[] {
  const { attributes } = change;
  const verb = verbOf(attributes);
  if (verb === undefined || appVersion < SINCE_VERSION.access || accountOf(attributes.user) !== undefined) return [];
  const { min, max } = DEFAULT_REPLICAS;
  const asked = verb === 'scale' ? (attestedReplicas(change) ?? min) : min;
  const range = min <= asked && asked <= max ? '' : ` --replicas ${Math.min(min, asked)}-${Math.max(max, asked)}`;
  return [
    `in an incident, one vote allows such requests for a time: kubectl chain propose access -n ${attributes.namespace} --for 1h${range} --reason INCIDENT`,
  ];
}
