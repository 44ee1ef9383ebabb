import { node, signingRequest } from '../../mutations/rows/manifests.ts';
import { bytes, cpu, maybe, text, word, type Contents, type Draw } from './kind.ts';

const { spec: SIGNING_REQUEST } = (await signingRequest('somebody')) as { spec: object };

const rules = ({ random }: Draw) =>
  random.pick([[], [{ apiGroups: [''], resources: ['configmaps'], verbs: ['get'], resourceNames: [word(random)] }]]);

const roleBinding = ({ random }: Draw) => ({
  roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'view' },
  subjects: maybe(random, [{ kind: random.pick(['User', 'Group']), name: word(random) }], 0.8),
});

/** No request matches, so the API server never calls these webhooks or evaluates these policies. */
const unmatched = ({ random }: Draw) => [
  { apiGroups: ['absent.example'], apiVersions: ['v1'], operations: ['CREATE'], resources: [word(random)] },
];

const webhooks = (draw: Draw) => ({
  webhooks: [
    {
      name: 'webhook.absent.example',
      clientConfig: { service: { namespace: draw.namespace, name: 'absent' } },
      rules: unmatched(draw),
      sideEffects: 'None',
      admissionReviewVersions: ['v1'],
      timeoutSeconds: maybe(draw.random, 3),
    },
  ],
});

/** Settings of applications, of access, and of the control plane. */
export const CONFIGURATION: Contents = {
  ConfigMap: ({ random }) => ({
    data: maybe(random, { [random.pick(['a', 'b.yaml'])]: text(random) }, 0.8),
    binaryData: maybe(random, { raw: random.pick(['', '/wA=']) }),
  }),
  Secret: ({ random, fixed }) => ({
    type: maybe(fixed, 'example.com/own'),
    stringData: maybe(random, { password: text(random) }),
    data: maybe(random, { key: btoa(word(random)) }),
  }),
  ServiceAccount: ({ random }) => ({ imagePullSecrets: maybe(random, [{ name: word(random) }]) }),
  LimitRange: ({ random }) => ({
    spec: { limits: [{ type: 'Container', default: maybe(random, { 'ephemeral-storage': '0' }) }] },
  }),
  ResourceQuota: ({ random }) => ({ spec: { hard: { secrets: random.pick(['1000', '2k', 500]) } } }),
  Namespace: () => ({}),
  Node: ({ random, name }) => {
    const { spec, status } = node(name) as { spec: object; status: object };
    return { spec: { ...spec, unschedulable: maybe(random, random.chance(0.5)) }, status };
  },
  Event: ({ random, name, namespace }) => ({ involvedObject: { kind: 'Pod', name, namespace }, message: text(random) }),
  'Event.events.k8s.io': ({ name, namespace }) => ({
    regarding: { kind: 'Pod', name, namespace },
    eventTime: '2026-01-01T00:00:00.000000Z',
    reportingController: 'example.com/controller',
    reportingInstance: name,
    action: 'Test',
    reason: 'Tested',
    type: 'Normal',
  }),
  'Lease.coordination.k8s.io': ({ random }) => ({ spec: { holderIdentity: word(random) } }),
  'Role.rbac.authorization.k8s.io': (draw) => ({ rules: rules(draw) }),
  'ClusterRole.rbac.authorization.k8s.io': (draw) => {
    const clusterRoleSelectors = [{ matchLabels: { 'rbac.authorization.k8s.io/aggregate-to-view': 'true' } }];
    return draw.fixed.chance(0.5) ? { aggregationRule: { clusterRoleSelectors } } : { rules: rules(draw) };
  },
  'RoleBinding.rbac.authorization.k8s.io': roleBinding,
  'ClusterRoleBinding.rbac.authorization.k8s.io': roleBinding,
  'CertificateSigningRequest.certificates.k8s.io': () => ({ spec: SIGNING_REQUEST }),
  'PriorityClass.scheduling.k8s.io': ({ random, fixed }) => ({ value: fixed.below(9), description: text(random) }),
  'RuntimeClass.node.k8s.io': ({ random }) => ({
    handler: 'runc',
    overhead: maybe(random, { podFixed: { cpu: cpu(random), memory: bytes(random) } }),
  }),
  'FlowSchema.flowcontrol.apiserver.k8s.io': ({ random }) => ({
    spec: {
      priorityLevelConfiguration: { name: random.pick(['global-default', 'absent']) },
      matchingPrecedence: maybe(random, random.between(2_000, 3_000)),
    },
  }),
  'PriorityLevelConfiguration.flowcontrol.apiserver.k8s.io': ({ random }) => ({
    spec: {
      type: 'Limited',
      limited: { nominalConcurrencyShares: maybe(random, random.below(3)), limitResponse: { type: 'Reject' } },
    },
  }),
  'APIService.apiregistration.k8s.io': ({ random, name }) => ({
    spec: {
      group: name.slice('v1.'.length),
      version: 'v1',
      groupPriorityMinimum: 1_000,
      versionPriority: random.between(1, 99),
    },
  }),
  'ValidatingWebhookConfiguration.admissionregistration.k8s.io': webhooks,
  'MutatingWebhookConfiguration.admissionregistration.k8s.io': webhooks,
  'ValidatingAdmissionPolicy.admissionregistration.k8s.io': (draw) => ({
    spec: { matchConstraints: { resourceRules: unmatched(draw) }, validations: [{ expression: 'true' }] },
  }),
  'ValidatingAdmissionPolicyBinding.admissionregistration.k8s.io': ({ random }) => ({
    spec: { policyName: word(random), validationActions: ['Audit'] },
  }),
  'MutatingAdmissionPolicy.admissionregistration.k8s.io': (draw) => ({
    spec: {
      matchConstraints: { resourceRules: unmatched(draw) },
      reinvocationPolicy: 'Never',
      mutations: [{ patchType: 'ApplyConfiguration', applyConfiguration: { expression: 'Object{}' } }],
    },
  }),
  'MutatingAdmissionPolicyBinding.admissionregistration.k8s.io': ({ random }) => ({
    spec: { policyName: word(random) },
  }),
};
