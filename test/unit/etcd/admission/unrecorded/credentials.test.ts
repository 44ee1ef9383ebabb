import { X509Certificate } from 'node:crypto';
import { rootCertificates } from 'node:tls';
import { beforeEach, onTestFinished, test, vi } from 'vitest';
import type { Plain } from '../../../change/reviews.ts';
import { objectOf, withMetadata, withSpec } from '../signer.ts';
import {
  deletionOf,
  expecting,
  expectVerdicts,
  FREE,
  labels,
  needsRecord,
  NEEDS_RECORD,
  owned,
  passes,
  pod,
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

const base64 = (text: string): string => Buffer.from(text).toString('base64');
const pem = (content: string): string => `-----BEGIN CERTIFICATE-----\n${content}\n-----END CERTIFICATE-----\n`;
const rootCa = (namespace: string, more: Plain = {}) =>
  objectOf('v1', 'ConfigMap', `${namespace}/kube-root-ca.crt`, { data: { 'ca.crt': pem('ours') }, ...more });

test('P1 a ServiceAccount of the control plane is created without an owner or a token Secret', async () => {
  const account = (place: string, more: Plain = {}) => objectOf('v1', 'ServiceAccount', place, more);
  const binding = objectOf(`${RBAC}/v1`, 'ClusterRoleBinding', 'system:controller:novel');
  await expectVerdicts([], {
    'the default account': [FREE, account('shop/default')],
    'with a token Secret': [NEEDS_RECORD, account('shop/default', { secrets: [{ name: 'token' }] })],
    'with an owner': [NEEDS_RECORD, owned(account('shop/default'), pod)],
    'of a controller that has a built-in binding': [FREE, account('kube-system/novel'), binding],
    'without that binding': [NEEDS_RECORD, account('kube-system/novel')],
    'in another namespace': [NEEDS_RECORD, account('shop/novel'), binding],
  });
});

test('the root authorities are published with nothing beside them', async () => {
  const bundle = (content: string, signerName = 'kubernetes.io/kube-apiserver-serving') =>
    objectOf('certificates.k8s.io/v1beta1', 'ClusterTrustBundle', 'b', {
      spec: { signerName, trustBundle: pem(content) },
    });
  await expectVerdicts([rootCa('kube-system')], {
    'a ConfigMap': [FREE, rootCa('shop')],
    'with another name': [NEEDS_RECORD, withMetadata(rootCa('shop'), { name: 'other' })],
    'with another key': [NEEDS_RECORD, rootCa('shop', { data: { 'ca.crt': pem('ours'), more: '' } })],
    'with binary data': [NEEDS_RECORD, rootCa('shop', { binaryData: { more: 'AAAA' } })],
    'that is immutable': [NEEDS_RECORD, rootCa('shop', { immutable: true })],
    'a trust bundle': [FREE, bundle('ours')],
    'with another authority': [NEEDS_RECORD, bundle('theirs')],
    'of another signer': [NEEDS_RECORD, bundle('ours', 'example.com/signer')],
    'the deletion of a trust bundle': [FREE, deletionOf(bundle('theirs'))],
  });
});

test('only the signatures of cluster-info change', async () => {
  const info = (place: string, data: Plain = {}) => objectOf('v1', 'ConfigMap', place, { data });
  const signed = { 'jws-kubeconfig-abcdef': 'signature' };
  await expectVerdicts([info('kube-public/cluster-info'), info('kube-public/other'), info('shop/cluster-info')], {
    'a signature': [FREE, info('kube-public/cluster-info', signed)],
    'the kubeconfig': [NEEDS_RECORD, info('kube-public/cluster-info', { ...signed, kubeconfig: 'other' })],
    'another name': [NEEDS_RECORD, info('kube-public/other', signed)],
    'another namespace': [NEEDS_RECORD, info('shop/cluster-info', signed)],
  });
});

test('a token Secret gets the uid of its account, and becomes invalid only if that account lists it', async () => {
  const account = objectOf('v1', 'ServiceAccount', 'shop/app');
  const listing = { ...account, secrets: [{ name: 'token' }] };
  const token = (uid?: string) =>
    objectOf('v1', 'Secret', 'shop/token', {
      type: 'kubernetes.io/service-account-token',
      metadata: {
        annotations: { 'kubernetes.io/service-account.name': 'app', 'kubernetes.io/service-account.uid': uid },
      },
    });
  const invalid = withMetadata(token(), { labels: { 'kubernetes.io/legacy-token-invalid-since': '2025-10-09' } });
  const trusting = (content: string) => ({ ...token(), data: { 'ca.crt': base64(pem(content)) } });
  await expectVerdicts([account, token(), rootCa('kube-system')], {
    'the uid of its account': [FREE, token('uid-app')],
    'another uid': [NEEDS_RECORD, token('other')],
    'the root authorities': [FREE, trusting('ours')],
    'another authority': [NEEDS_RECORD, trusting('theirs')],
    'a listed token becomes invalid': [FREE, invalid, listing],
    'another token becomes invalid': [NEEDS_RECORD, invalid],
    'a token becomes valid again': [NEEDS_RECORD, token(), listing, invalid],
    'the deletion of an invalid token': [FREE, deletionOf(invalid)],
    'the deletion of the token of an earlier account': [FREE, deletionOf(token('earlier'))],
    'the deletion of a valid token': [NEEDS_RECORD, deletionOf(token('uid-app'))],
    'the deletion of another Secret': [NEEDS_RECORD, deletionOf(objectOf('v1', 'Secret', 'shop/password'))],
  });
});

test('a bootstrap token is deleted at most a minute before it expires', async () => {
  const nowMs = Date.now();
  const clock = vi.spyOn(Date, 'now').mockReturnValue(nowMs);
  onTestFinished(() => clock.mockRestore());
  const token = (expiration: string) =>
    objectOf('v1', 'Secret', 'kube-system/bootstrap-token-abcdef', {
      type: 'bootstrap.kubernetes.io/token',
      data: { expiration: base64(expiration) },
    });
  const expiringIn = (ms: number) => token(new Date(nowMs + ms).toISOString());
  await expectVerdicts([], {
    'in a minute': [FREE, deletionOf(expiringIn(60_000))],
    later: [NEEDS_RECORD, deletionOf(expiringIn(60_001))],
    never: [NEEDS_RECORD, deletionOf(token(''))],
    'at a date that nobody can read': [FREE, deletionOf(token('soon'))],
    'of another type': [NEEDS_RECORD, deletionOf({ ...expiringIn(0), type: 'Opaque' })],
    'in another namespace': [NEEDS_RECORD, deletionOf(withMetadata(expiringIn(0), { namespace: 'shop' }))],
  });
});

test('a request for the certificate of a Pod names its Node and its ServiceAccount', async () => {
  const spec = { nodeName: 'n', serviceAccountName: 'app' };
  const request = (more: Plain) =>
    objectOf('certificates.k8s.io/v1beta1', 'PodCertificateRequest', 'shop/r', {
      spec: { podName: 'web-0', ...spec, ...more },
    });
  await expectVerdicts([withSpec(pod, spec)], {
    both: [FREE, request({})],
    'another Pod': [NEEDS_RECORD, request({ podName: 'other' })],
    'another Node': [NEEDS_RECORD, request({ nodeName: 'other' })],
    'another account': [NEEDS_RECORD, request({ serviceAccountName: 'other' })],
    'any deletion': [FREE, deletionOf(request({ podName: 'other' }))],
  });
});

test('any certificate request is denied or signed without a record', async () => {
  const request = (types: readonly string[], more: Plain = {}) =>
    objectOf('certificates.k8s.io/v1', 'CertificateSigningRequest', 'r', {
      spec: { signerName: 'example.com/signer' },
      status: { conditions: types.map((type) => ({ type })), ...more },
    });
  await expectVerdicts([], {
    denied: [FREE, request(['Denied']), request([], { conditions: undefined })],
    signed: [FREE, request(['Approved'], { certificate: 'AAAA' }), request(['Approved'])],
  });
});
