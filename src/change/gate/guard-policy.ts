import type { JsonObject } from '../../types/json.ts';
import { GUARD_NAME } from './guard-manifests.ts';
import { textAt } from '../json.ts';

/** Whether the object is the admission policy that protects the webhook configuration, or its binding. */
export function isGuardPolicy(object: JsonObject): boolean {
  const isOfKind = ['ValidatingAdmissionPolicy', 'ValidatingAdmissionPolicyBinding'].includes(textAt(object, 'kind'));
  return isOfKind && textAt(object, 'metadata', 'name') === GUARD_NAME;
}
