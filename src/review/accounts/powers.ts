/** What the rules of a role let an account do, in the words of a review. */
import { MUTATOR_GROUP, MUTATOR_RESOURCES } from '../../change/index.ts';
import { RBAC_GROUP } from '../../governance/rights.ts';
import {
  allows,
  bindsOnlyView,
  CLIENT_SIGNERS,
  KUBELET_API,
  SEE_SECRETS,
  VERBS,
  type Permission,
  type PolicyRule,
} from '../cluster/rbac.ts';
import { BUILT_IN_WORKLOADS, startingOperations } from '../cluster/workloads.ts';
import type { RiskKind } from '../risks/risk.ts';

export interface Power {
  /** For an account that has it in the whole cluster. */
  readonly kind: RiskKind;
  /** Tells it from the other powers with this kind. */
  readonly how?: string;
  /** Follows "can" for an account that has it in one namespace. Absent if a RoleBinding cannot give it. */
  readonly local?: string;
  /** Each of them is enough. */
  readonly permissions: readonly Permission[];
  /** A rule with `resourceNames` gives it only over these objects. Otherwise one object is as good as all. */
  readonly isByName?: true;
}

/** A power, as far as a rule gives it. */
export interface Reach {
  readonly power: Power;
  /** Absent: all objects. */
  readonly name?: string;
}

const PUT = [...VERBS.CREATE, ...VERBS.UPDATE];
const ALTER = [...VERBS.UPDATE, ...VERBS.DELETE];
export const WRITE_VERBS = [...PUT, ...VERBS.DELETE];
const IMPERSONATE = ['', ':user-info', ':serviceaccount', ':arbitrary-node', ':associated-node'].map(
  (mode) => `impersonate${mode}`,
);
const AUTHENTICATION = 'authentication.k8s.io';

const on = (verbs: readonly string[], group: string, ...resources: readonly string[]): Permission => ({
  verbs,
  group,
  resources,
});

/** Only a wildcard in each of the three fields of a rule matches this permission. */
export const ANYTHING: Power = {
  kind: 'can-do-anything',
  local: 'do anything',
  permissions: [{ ...on(['*'], '*', '*'), name: '' }],
};

export const WRITE_DEFINITIONS: Power = {
  kind: 'can-redefine-kinds',
  how: 'writes CRDs',
  permissions: [on(WRITE_VERBS, 'apiextensions.k8s.io', 'customresourcedefinitions')],
  isByName: true,
};

/** The most dangerous first. `gates`: the names of the gate's webhook configurations. */
export const powersFor = (gates: readonly string[]): readonly Power[] => [
  ANYTHING,
  {
    kind: 'can-remove-gate',
    how: 'edits validating webhooks',
    permissions: gates.map((name) => ({ ...on(ALTER, MUTATOR_GROUP, 'validatingwebhookconfigurations'), name })),
  },
  {
    kind: 'can-gain-any-right',
    how: 'may bind or escalate roles',
    local: 'take any role',
    permissions: [on(['bind', 'escalate'], RBAC_GROUP, 'clusterroles', 'roles')],
  },
  {
    kind: 'can-gain-any-right',
    how: 'impersonates users or groups',
    permissions: [
      on(['impersonate'], '', 'users', 'groups'),
      on(IMPERSONATE.slice(1), AUTHENTICATION, 'users', 'groups', 'nodes'),
    ],
    isByName: true,
  },
  {
    kind: 'can-gain-any-right',
    how: 'impersonates accounts',
    local: 'impersonate accounts',
    permissions: [
      on(['impersonate'], '', 'serviceaccounts'),
      on(IMPERSONATE.slice(1), AUTHENTICATION, 'serviceaccounts'),
    ],
    isByName: true,
  },
  {
    kind: 'can-gain-any-right',
    how: 'gets the tokens of accounts',
    local: 'get the tokens of accounts',
    permissions: [on(VERBS.CREATE, '', 'serviceaccounts/token')],
    isByName: true,
  },
  { kind: 'can-gain-any-right', how: 'approves client certificates', permissions: CLIENT_SIGNERS },
  {
    kind: 'can-change-requests',
    how: 'edits mutating webhooks or policies',
    permissions: [on(PUT, MUTATOR_GROUP, ...MUTATOR_RESOURCES)],
  },
  {
    kind: 'can-run-pods',
    local: 'run Pods',
    permissions: [
      ...BUILT_IN_WORKLOADS.map((kind) =>
        on(
          startingOperations(kind).flatMap((operation) => VERBS[operation]),
          kind.group,
          kind.resource,
        ),
      ),
      // An update can replace the image of a Pod.
      on(VERBS.UPDATE, '', 'pods'),
    ],
  },
  {
    kind: 'can-enter-pods',
    how: 'exec',
    local: 'enter Pods',
    permissions: [on(VERBS.CONNECT, '', 'pods/exec', 'pods/attach'), on(VERBS.UPDATE, '', 'pods/ephemeralcontainers')],
    isByName: true,
  },
  { kind: 'can-enter-pods', how: 'through the kubelet, with nodes/proxy', permissions: [KUBELET_API] },
  { kind: 'can-read-secrets', local: 'read Secrets', permissions: [SEE_SECRETS], isByName: true },
  WRITE_DEFINITIONS,
  {
    kind: 'can-redefine-kinds',
    how: 'writes APIServices',
    permissions: [on(WRITE_VERBS, 'apiregistration.k8s.io', 'apiservices')],
    isByName: true,
  },
];

/** `namespace`: that of the binding; empty for the whole cluster. */
export function reachOf(powers: readonly Power[], rules: readonly PolicyRule[], namespace: string): readonly Reach[] {
  return powers.flatMap((power): readonly Reach[] => {
    if (namespace !== '' && power.local === undefined) return [];
    const giving = rules.filter((rule) => !bindsOnlyView(rule) && power.permissions.some((one) => allows([rule], one)));
    if (giving.length === 0) return [];
    if (!power.isByName || giving.some(({ resourceNames = [] }) => resourceNames.length === 0)) return [{ power }];
    return [...new Set(giving.flatMap(({ resourceNames = [] }) => resourceNames))].map((name) => ({ power, name }));
  });
}
