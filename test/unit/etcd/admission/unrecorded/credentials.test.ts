import { X509Certificate } from 'node:crypto';
import { rootCertificates } from 'node:tls';
import { beforeEach, test } from 'vitest';
import type { Plain } from '../../../change/reviews.ts';
import { objectOf } from '../signer.ts';
import {
  deletionOf,
  expecting,
  labels,
  needsRecord,
  passes,
  RBAC,
  signer,
  startSigner,
  store,
} from './stored-objects.ts';

beforeEach(() => startSigner());

test('an aggregated role gains only the rules of the roles that it selects', async () => {
  const role = (name: string, verb: string, more = {}) =>
    objectOf(`${RBAC}/v1`, 'ClusterRole', name, { rules: [{ nonResourceURLs: ['*'], verbs: [verb] }], ...more });
  const sum = (verb: string) =>
    role('sum', verb, { aggregationRule: { clusterRoleSelectors: [{ matchLabels: labels }] } });
  store(sum('old'), role('part', 'get', { metadata: { labels } }), role('other', '*'));
  await passes(sum('get'));
  await needsRecord(sum('*'));
});

test('a new authority needs a record', async () => {
  const [ours = '', theirs = ''] = rootCertificates.filter((pem) => new X509Certificate(pem).validToDate > new Date());
  const root = (namespace: string, pem: string) =>
    objectOf('v1', 'ConfigMap', `${namespace}/kube-root-ca.crt`, { data: { 'ca.crt': pem } });
  const trust = (more: Plain) =>
    objectOf('v1', 'ConfigMap', 'kube-system/extension-apiserver-authentication', {
      data: { 'client-ca-file': ours, ...more },
    });
  const both = `${ours}\n${theirs}`;
  store(root('kube-system', ours), trust({}));
  await passes(root('shop', ours), trust({ 'requestheader-uid-headers': '["X-Remote-Uid"]' }));
  await needsRecord(
    root('shop', both),
    root('shop', 'text'),
    root('kube-system', both),
    trust({ 'client-ca-file': both }),
    trust({ 'client-ca-file': '' }),
    trust({ 'requestheader-allowed-names': '[]' }),
  );
});

test('a token Secret is filled once, and goes with its account', async () => {
  const metadata = { annotations: { 'kubernetes.io/service-account.name': 'app' } };
  const secret = (data: Plain) =>
    objectOf('v1', 'Secret', 'shop/token', { type: 'kubernetes.io/service-account-token', metadata, data });
  store(secret({}), objectOf('v1', 'ServiceAccount', 'shop/app'));
  await passes(secret({ token: 'AAAA' }));
  store(secret({ token: 'AAAA' }));
  await needsRecord(secret({ token: 'BBBB' }), secret({ token: 'AAAA', more: 'AAAA' }), deletionOf(secret({})));
  signer.lost('serviceaccounts/shop/app', 0);
  await passes(deletionOf(secret({})));
});

test('only the certificate of a kubelet is approved without a record', async () => {
  const request = (name: string) =>
    objectOf('certificates.k8s.io/v1', 'CertificateSigningRequest', name, {
      spec: { signerName: `kubernetes.io/${name}` },
    });
  const approved = (name: string) => ({ ...request(name), status: { conditions: [{ type: 'Approved' }] } });
  await expecting(/approved already/)(approved('kubelet-serving'));
  store(request('kubelet-serving'), request('kube-apiserver-client'));
  await passes(approved('kubelet-serving'));
  await needsRecord(approved('kube-apiserver-client'));
});
