/** It is never called, because no Pod has its label. */
export const injector = (name: string, path: string, matchLabels = {}, labels = {}) => ({
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'MutatingWebhookConfiguration',
  metadata: { name, labels },
  webhooks: [
    {
      name: 'inject.example.com',
      admissionReviewVersions: ['v1'],
      sideEffects: 'None',
      failurePolicy: 'Ignore',
      namespaceSelector: { matchLabels },
      objectSelector: { matchLabels: { sidecar: 'wanted' } },
      clientConfig: { service: { namespace: 'mesh', name: 'injector', path } },
      rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
    },
  ],
});
export type Injector = ReturnType<typeof injector>;
