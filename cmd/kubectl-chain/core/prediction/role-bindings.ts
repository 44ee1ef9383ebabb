/**
 * A user without the right to bind any role needs all rights of the role, which the API server cannot check before the role exists. So the dry run of
 * such a binding names another role, and its answer gets the real name back.
 */
import { mapAt, textAt } from '../../../../src/change/json.ts';
import { RBAC_GROUP } from '../../../../src/governance/rights.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { nameOf } from '../../../../src/review/cluster/objects.ts';

/** Kubernetes gives its rights to every user, so everybody may bind it. `kubectl auth whoami` needs them too. */
export const ROLE_OF_EVERYBODY = { roleRef: { kind: 'ClusterRole', name: 'system:basic-user' } };

/** Whether the object binds a role that is among `source`. `own` is the namespace of objects that do not set one. */
export function bindsRoleOf(source: readonly JsonObject[], own: string, object: JsonObject): boolean {
  const isRbac = (one: JsonObject): boolean => textAt(one, 'apiVersion').startsWith(`${RBAC_GROUP}/`);
  const namespaceOf = (one: JsonObject): string => textAt(one, 'metadata', 'namespace') || own;
  const [kind, name] = [textAt(object, 'roleRef', 'kind'), textAt(object, 'roleRef', 'name')];
  const isInReach = (role: JsonObject): boolean =>
    kind === 'ClusterRole' || (textAt(object, 'kind') === 'RoleBinding' && namespaceOf(role) === namespaceOf(object));
  return (
    isRbac(object) &&
    source.some((one) => isRbac(one) && textAt(one, 'kind') === kind && nameOf(one) === name && isInReach(one))
  );
}

/** The binding with the role of another one. */
export const withRoleOf = (other: JsonObject, binding: JsonObject): JsonObject =>
  mapAt(binding, ['roleRef'], (role) => ({
    ...(role as JsonObject),
    kind: textAt(other, 'roleRef', 'kind'),
    name: textAt(other, 'roleRef', 'name'),
  }));
