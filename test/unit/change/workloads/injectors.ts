import { MUTATOR_GROUP } from '../../../../src/change/index.ts';
import type { ApiResource } from '../../../../src/kube/discovery.ts';
import type { JsonObject } from '../../../../src/types/json.ts';

export const INJECTORS: ApiResource = {
  group: MUTATOR_GROUP,
  version: 'v1',
  resource: 'mutatingwebhookconfigurations',
  kind: 'MutatingWebhookConfiguration',
  namespaced: false,
};

export const rulesFor = (group: string, resource: string, scope = '*'): readonly JsonObject[] => [
  { apiGroups: [group], apiVersions: ['*'], operations: ['CREATE'], resources: [resource], scope },
];

export const byNamespace = (operator: 'In' | 'NotIn', ...values: readonly string[]): JsonObject => ({
  namespaceSelector: { matchExpressions: [{ key: 'kubernetes.io/metadata.name', operator, values }] },
});

export const BY_LABEL = { namespaceSelector: { matchLabels: { inject: 'yes' } } };

/** One webhook for all Pods, unless `webhook` says otherwise. */
export const injector = (webhook: JsonObject = {}, version = 20, labels: JsonObject = {}): JsonObject => ({
  apiVersion: `${MUTATOR_GROUP}/v1`,
  kind: INJECTORS.kind,
  metadata: { name: 'injector', uid: 'injector', resourceVersion: String(version), labels },
  webhooks: [{ name: 'inject.example.com', clientConfig: {}, rules: rulesFor('', 'pods'), ...webhook }],
});
