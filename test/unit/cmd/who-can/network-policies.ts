import { portRulesOf, TRIED_ANNOTATION, triedAnnotation } from '../../../../src/review/who-can/webhook-port.ts';
import { networkPolicy, selectorOf } from '../../../../cmd/kubectl-chain/installation/node/objects/parts.ts';
import { textAt } from '../../../../src/change/json.ts';
import type { JsonObject } from '../../../../src/types/json.ts';

export const TRIED_MS = Date.parse('2027-01-04T10:00:00Z');

/** The policy that the plugin writes for a node. */
export const nodePolicy = (webhookFrom: readonly object[], name = 'acme'): JsonObject =>
  networkPolicy({ name }, selectorOf({ name }), ['peer', 'api', 'webhook'], webhookFrom) as unknown as JsonObject;

/** The policy after a successful trial. */
export function tried(policy: JsonObject): JsonObject {
  const name = textAt(policy, 'metadata', 'name');
  const rules = portRulesOf([policy], name);
  const annotations = { [TRIED_ANNOTATION]: triedAnnotation(rules.isLimited ? rules.hash : '', TRIED_MS) };
  return { ...policy, metadata: { name, annotations } };
}
