/**
 * What a starting API server of any version writes to bring its built-in objects up to date. It exits if it cannot. Future names and rules are
 * unknown, so these entries describe the reconcilers: k8s.io/component-helpers/auth/rbac/reconciliation, and pkg/registry/{rbac,flowcontrol,scheduling}
 * of kubernetes. The writer states every field that they test: the conditions limit an impersonator, and prove nothing.
 */
import type { Operation } from '../../types/change.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import { at, isList, jsonEqual, textAt } from '../json.ts';
import { READER } from './built-in-rbac.ts';
import { celTest, fieldTest, has, unchanged, type CelTest } from './cel-test.ts';
import { allOf, type Condition } from './exclusion-conditions.ts';
import type { Exclusion } from './exclusion.ts';

export const API_SERVER_USER = 'system:apiserver';
const RBAC = 'rbac.authorization.k8s.io';
const RBAC_LABEL = 'kubernetes.io/bootstrapping';
const RBAC_AUTO_UPDATE = 'rbac.authorization.kubernetes.io/autoupdate';
const FLOW_AUTO_UPDATE = 'apf.kubernetes.io/autoupdate-spec';

function listIn(object: JsonObject | null, ...path: readonly string[]): readonly Json[] {
  const list = at(object ?? undefined, ...path);
  return isList(list) ? list : [];
}

const includes = (list: readonly Json[], item: Json): boolean => list.some((other) => jsonEqual(item, other));

/** The reconciler labels what it writes, and leaves an object alone that has opted out. */
const isReconciled: Condition = {
  alternatives: [
    [
      has('metadata.labels', RBAC_LABEL),
      fieldTest(
        'reconciled',
        'metadata.annotations',
        `!('${RBAC_AUTO_UPDATE}' in before) || before['${RBAC_AUTO_UPDATE}'] != 'false'`,
      ),
    ],
  ],
  holds: ({ object, oldObject }) =>
    at(object ?? oldObject ?? undefined, 'metadata', 'labels', RBAC_LABEL) !== undefined &&
    textAt(oldObject ?? undefined, 'metadata', 'annotations', RBAC_AUTO_UPDATE) !== 'false',
};

/** The garbage collector deletes an object whose owner does not exist. */
const keepsOwners: Condition = {
  alternatives: [[unchanged('metadata.ownerReferences')]],
  holds: ({ object, oldObject }) =>
    oldObject === null ||
    jsonEqual(listIn(object, 'metadata', 'ownerReferences'), listIn(oldObject, 'metadata', 'ownerReferences')),
};

/** A role without rules has `rules: null`. */
const keepsItems = (field: string): CelTest =>
  fieldTest('keeps', field, 'object == null || before == null || before.all(item, after != null && item in after)');

/** With another aggregation rule, a controller would replace all rules. */
const keepsRules: Condition = {
  alternatives: [[keepsItems('rules'), unchanged('aggregationRule')]],
  holds: ({ object, oldObject }) =>
    (oldObject === null || jsonEqual(object?.['aggregationRule'] ?? null, oldObject['aggregationRule'] ?? null)) &&
    listIn(oldObject, 'rules').every((rule) => includes(listIn(object, 'rules'), rule)),
};

const SYSTEM_SUBJECTS_CEL =
  `after.all(s, s in before || s.kind == 'Group' && s.name == 'system:masters' || object.roleRef.name.matches('^system:|^${READER}$') && ` +
  `(s.kind == 'ServiceAccount' ? s.?namespace.orValue('') == 'kube-system' : s.name.matches('^system:[^:]+$')))`;

/** A binding loses no subject, and gains only identities of Kubernetes, for a role of Kubernetes. `system:masters` has every permission anyway. */
const addsSystemSubjects: Condition = {
  alternatives: [[keepsItems('subjects'), fieldTest('system', 'subjects', SYSTEM_SUBJECTS_CEL)]],
  holds: ({ object, oldObject }) => {
    if (object === null) return true;
    const [after, before] = [listIn(object, 'subjects'), listIn(oldObject, 'subjects')];
    const role = textAt(object, 'roleRef', 'name');
    const mayBeAdded = (subject: Json): boolean => {
      const [kind, name] = [textAt(subject, 'kind'), textAt(subject, 'name')];
      if (kind === 'Group' && name === 'system:masters') return true;
      if (!role.startsWith('system:') && role !== READER) return false;
      return kind === 'ServiceAccount' ? textAt(subject, 'namespace') === 'kube-system' : /^system:[^:]+$/.test(name);
    };
    return (
      before.every((one) => includes(after, one)) && after.every((one) => includes(before, one) || mayBeAdded(one))
    );
  },
};

/** Within a minute, the API server restores such an object, or deletes it if it does not know the name. */
const isAutoUpdated: Condition = {
  alternatives: [
    [
      celTest(
        'auto-updated',
        `[object, oldObject].all(o, o == null || o.metadata.?annotations[?'${FLOW_AUTO_UPDATE}'].orValue('') == 'true')`,
      ),
    ],
  ],
  holds: ({ object, oldObject }) =>
    [object, oldObject].every(
      (one) => one === null || textAt(one, 'metadata', 'annotations', FLOW_AUTO_UPDATE) === 'true',
    ),
};

function bootstrap(
  operations: readonly Operation[],
  group: string,
  resources: readonly string[],
  rule: Pick<Exclusion, 'names' | 'namePrefixes' | 'namespaces' | 'where' | 'reason'>,
): Exclusion {
  const actor = { user: API_SERVER_USER };
  return { class: 'record', actor, operations, group, resources, ...rule, isBootstrap: true, since: 5 };
}

const WRITE: readonly Operation[] = ['CREATE', 'UPDATE', 'DELETE'];
const namePrefixes = ['system:'];
const namespaces = ['kube-public', 'kube-system'];
const roles = { namePrefixes, where: allOf(isReconciled, keepsOwners, keepsRules), reason: 'built-in roles and rules of a new version' }; // prettier-ignore
// The reconciler deletes a binding to give it another role. So a new owner would give an impersonator nothing more.
const bindings = { namePrefixes, where: allOf(isReconciled, addsSystemSubjects), reason: 'built-in bindings of a new version' }; // prettier-ignore

export const BOOTSTRAP_WRITES: readonly Exclusion[] = [
  bootstrap(['CREATE', 'UPDATE'], RBAC, ['clusterroles'], { ...roles, names: ['admin', 'cluster-admin', 'edit', 'view'] }),
  bootstrap(['CREATE', 'UPDATE'], RBAC, ['roles'], { ...roles, names: [READER], namespaces }),
  bootstrap(WRITE, RBAC, ['clusterrolebindings'], { ...bindings, names: ['cluster-admin'] }),
  bootstrap(WRITE, RBAC, ['rolebindings'], { ...bindings, namespaces }),
  bootstrap(WRITE, 'flowcontrol.apiserver.k8s.io', ['flowschemas', 'flowschemas/status', 'prioritylevelconfigurations'], { where: isAutoUpdated, reason: 'built-in flow control of a new version' }),
  bootstrap(['CREATE'], 'scheduling.k8s.io', ['priorityclasses'], { namePrefixes: ['system-'], reason: 'classes of a new version; validation refuses all others with this prefix' }),
]; // prettier-ignore
