import { asAdmin } from '../harness/objects.ts';
import { until } from '../harness/outage.ts';
import { startSideServer } from '../harness/side-server.ts';
import { WAIT_MS, type Company } from './company.ts';

export const REFUSAL = 'the other webhook refuses';

/** Runs `send` while another validating webhook refuses the writes of users, whatever the gate has answered. */
export type Refusing = <T>(send: () => Promise<T>) => Promise<T>;

export async function installRefusingWebhook(company: Company, namespace: string): Promise<Refusing> {
  let isRefusing = true;
  const { port, caBundle } = await startSideServer(({ body }) => {
    const { uid } = (body as { request: { uid: string } }).request;
    const response = { uid, allowed: !isRefusing, status: { message: REFUSAL } };
    return { body: { apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview', response } };
  });
  const webhook = {
    name: 'other.example.org',
    admissionReviewVersions: ['v1'],
    clientConfig: { url: `https://127.0.0.1:${port}/`, caBundle },
    rules: [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['*'], resources: ['*/*'], scope: 'Namespaced' }],
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': namespace } },
    matchConditions: [
      { name: 'stored', expression: "!request.dryRun || request.name == 'trial'" },
      { name: 'of-user', expression: "!request.userInfo.username.matches('kube-|kwok|^admin$')" },
    ],
    sideEffects: 'None',
  };
  const configurations = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations';
  await asAdmin(company.playground, 'POST', configurations, { metadata: { name: namespace }, webhooks: [webhook] });
  const trial = { method: 'POST', body: { metadata: { name: 'trial' } } };
  const path = `/api/v1/namespaces/${namespace}/configmaps?dryRun=All`;
  await until(REFUSAL, async () => (await company.request('alice', path, trial)).text.includes(REFUSAL), WAIT_MS);
  isRefusing = false;
  return (send) => {
    isRefusing = true;
    return send().finally(() => (isRefusing = false));
  };
}
