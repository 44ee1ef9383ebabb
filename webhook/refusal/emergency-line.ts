import { DEFAULT_REPLICAS, attestedReplicas, verbOf } from '../../src/change/index.ts';
import { accountOf } from '../../src/governance/accounts.ts';
import { isPermitted } from '../../src/governance/emergency.ts';
import type { Sender } from '../../src/ports/admission-ledger.ts';
import type { AttestedChange, ChangeAttributes } from '../../src/types/change.ts';
import { SINCE_VERSION } from '../../src/types/rules.ts';

/** For a member on call, if break-glass can admit the request. */
export function breakGlassLine(attributes: ChangeAttributes, sender: Sender | undefined): readonly string[] {
  const { namespace } = attributes;
  if (sender?.isOnCall !== true || namespace === '' || !isPermitted([{}], attributes)) return [];
  return [`In an emergency, act alone: kubectl chain breakglass open -n ${namespace} --incident ID`];
}

/** For a member. In an incident one such request is rarely the last, and each would need its own vote. */
export function accessLine(change: AttestedChange, sender: Sender | undefined, appVersion: number): readonly string[] {
  const { attributes } = change;
  const verb = verbOf(attributes);
  if (!sender || verb === undefined || appVersion < SINCE_VERSION.access || accountOf(attributes.user)) return [];
  const { min, max } = DEFAULT_REPLICAS;
  const asked = verb === 'scale' ? (attestedReplicas(change) ?? min) : min;
  const range = min <= asked && asked <= max ? '' : ` --replicas ${Math.min(min, asked)}-${Math.max(max, asked)}`;
  return [
    `One vote for a whole incident: kubectl chain propose access -n ${attributes.namespace} --for 1h${range} --reason INCIDENT`,
  ];
}
