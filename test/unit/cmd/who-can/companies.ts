/** Small clusters in which namespaces often have the same policy, and subjects the same roles. */
import * as fc from 'fast-check';
import type { PolicySpec, Selector } from '../../../../src/governance/policy.ts';
import type { RbacLists } from '../../../../src/review/cluster/rbac.ts';
import type { Rules } from '../../../../src/review/coverage/requests.ts';
import { governing } from '../../governance/governed-namespace.ts';
import { FACTS, rule } from './facts.ts';

/** More than `policiesIn` leaves without an index. */
export const NAMESPACES = Array.from({ length: 10 }, (_, i) => `team-${i}`);

const ROBOT = 'system:serviceaccount:team-1:robot';
const SUBJECTS = [
  ...['ann', 'bob', 'eve'].map((name) => ({ kind: 'User', name })),
  ...['ops', 'system:serviceaccounts:team-2'].map((name) => ({ kind: 'Group', name })),
  ...['team-1', 'team-2'].map((namespace) => ({ kind: 'ServiceAccount', namespace, name: 'robot' })),
];
const ROLES = {
  all: [rule('*', '*', '*')],
  pods: [rule('create', '', 'pods')],
  labels: [rule('create', '', 'pods'), rule('*', '', 'namespaces')],
  tokens: [rule('create', '', 'serviceaccounts/token')],
  anybody: [rule('impersonate', '', 'users')],
  ann: [rule('impersonate', '', 'users', 'ann')],
  bob: [rule('impersonate:user-info', '*', 'users', 'bob'), rule('impersonate-on:user-info:create', '', 'pods')],
  nodes: [rule('delete', '', 'nodes')],
};

const excluding = (entry: Selector) => (spec: PolicySpec) => ({ ...spec, exclude: [...spec.exclude, entry] });
const EDITS: readonly ((spec: PolicySpec) => PolicySpec)[] = [
  (spec) => ({ ...spec, mode: 'warn' }),
  (spec) => ({ ...spec, when: 'true' }),
  (spec) => ({ ...spec, owner: 'payments' }),
  (spec) => ({ ...spec, deployers: [{ user: 'bob' }] }),
  (spec) => ({ ...spec, match: spec.match.map((entry) => ({ ...entry, operations: ['CREATE', 'UPDATE'] })) }),
  (spec) => ({ ...spec, match: spec.match.map((entry) => ({ ...entry, users: ['ann', ROBOT] })) }),
  excluding({ users: ['eve'] }),
  excluding({ groups: ['ops'] }),
  excluding({ users: [ROBOT], namespaces: ['team-1', 'team-2'] }),
  excluding({ names: ['team-3'] }),
];

const namespace = fc.constantFrom(...NAMESPACES.slice(0, 4));

export const anyRules: fc.Arbitrary<Rules> = fc
  .record({
    edits: fc.array(fc.tuple(fc.subarray(NAMESPACES), fc.constantFrom(...EDITS)), { maxLength: 3 }),
    gated: fc.option(fc.subarray(NAMESPACES), { freq: 2 }),
    operated: fc.subarray(NAMESPACES),
  })
  .map(({ edits, gated, operated }): Rules => ({
    cluster: {
      ...FACTS.rules.cluster,
      ...(gated && { namespaces: gated }),
      operators: [
        { user: ROBOT, group: '', resources: ['pods'], operations: ['DELETE'], namespaces: operated, reason: 'test' },
      ],
    },
    policies: NAMESPACES.map((name) => ({
      name,
      spec: edits.reduce(
        (edited, [names, edit]) => (names.includes(name) ? edit(edited) : edited),
        governing(name).spec,
      ),
    })),
  }));

export const anyRbac: fc.Arbitrary<RbacLists> = fc
  .array(
    fc.tuple(fc.constantFrom(...Object.keys(ROLES)), fc.oneof(fc.constant(''), namespace), fc.subarray(SUBJECTS)),
    { maxLength: 6 },
  )
  .map((bindings): RbacLists => ({
    clusterroles: Object.entries(ROLES).map(([name, rules]) => ({ metadata: { name }, rules })),
    rolebindings: bindings.map(([name, home, subjects]) => ({
      metadata: { name, namespace: home },
      roleRef: { kind: 'ClusterRole', name },
      subjects,
    })),
  }));
