import { clientConfig, type HookEndpoint } from './webhook-configuration.ts';
import type { ValidatingWebhookConfiguration } from '../../types/kubernetes.ts';

/**
 * kube-apiserver accepts names with this end only from files (ManifestBasedAdmissionControlConfig); no API user can see, change or delete these
 * objects.
 */
const STATIC_GUARD_NAME = 'kubectl-chain.static.k8s.io';
const DOMAIN = 'guard.kubectl-chain.dev';

export function staticGuardEntryName(hook: string): string {
  return `${hook}.${DOMAIN}`;
}

/**
 * A ValidatingWebhookConfiguration for the API server's `staticManifestsDir`. It calls the same webhooks for webhook configurations and
 * admission policies, which the API server shows to no ordinary webhook. It covers nothing else, because a static Fail webhook for everything would
 * prevent a new API server from starting. Works with a url only.
 */
export function staticGuardManifest(hooks: readonly HookEndpoint[]): ValidatingWebhookConfiguration {
  return {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingWebhookConfiguration',
    metadata: { name: STATIC_GUARD_NAME },
    webhooks: hooks.map((hook) => ({
      name: staticGuardEntryName(hook.name),
      admissionReviewVersions: ['v1'],
      clientConfig: clientConfig(hook),
      rules: [
        {
          apiGroups: ['admissionregistration.k8s.io'],
          apiVersions: ['*'],
          operations: ['CREATE', 'UPDATE', 'DELETE'],
          // No subresource, because the control plane writes the status of a policy.
          resources: ['*'],
          scope: '*',
        },
      ],
      failurePolicy: 'Fail',
      matchPolicy: 'Equivalent',
      sideEffects: 'NoneOnDryRun',
      timeoutSeconds: 10,
    })),
  };
}
