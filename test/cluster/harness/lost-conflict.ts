import { expect } from 'vitest';
import type { Playground } from '../../../tools/playground/playground.ts';
import { asAdmin, createConfigMap, type ApiResult } from './objects.ts';
import { startSideServer } from './side-server.ts';

const CONFIGURATIONS = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations';

interface AdmissionReview {
  readonly request: { readonly uid: string; readonly dryRun: boolean };
}

/** Makes the first attempt of a write to a ConfigMap lose a conflict: a validating webhook holds it until `rival` is stored. */
export async function loseConflict(
  playground: Playground,
  namespace: string,
  write: () => Promise<ApiResult>,
  rival: () => Promise<unknown>,
): Promise<ApiResult> {
  const rivals = [rival];
  const { port, caBundle } = await startSideServer(async ({ body }) => {
    const { uid, dryRun } = (body as AdmissionReview).request;
    if (!dryRun) await rivals.pop()?.();
    // A refused dry run shows that the webhook is in force.
    return {
      body: { apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview', response: { uid, allowed: !dryRun } },
    };
  });
  const webhook = {
    name: 'slow.example.org',
    admissionReviewVersions: ['v1'],
    clientConfig: { url: `https://127.0.0.1:${port}/`, caBundle },
    rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE', 'UPDATE'], resources: ['configmaps'] }],
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': namespace } },
    sideEffects: 'None',
  };
  await asAdmin(playground, 'POST', CONFIGURATIONS, { metadata: { name: namespace }, webhooks: [webhook] });
  try {
    const tried = async (): Promise<string> =>
      (await createConfigMap(playground, 'admin', namespace, 'tried', { query: '?dryRun=All' })).message;
    await expect.poll(tried, { timeout: 30_000, interval: 200 }).toContain(webhook.name);
    return await write();
  } finally {
    await asAdmin(playground, 'DELETE', `${CONFIGURATIONS}/${namespace}`);
  }
}
