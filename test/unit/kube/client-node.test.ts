import { afterEach, beforeEach, expect, test } from 'vitest';
import { inClusterTransport } from '../../../cmd/kubectl-chain/optional/service-bindings/api-transport.ts';
import { SecretApi } from '../../../cmd/kubectl-chain/optional/service-bindings/secret-api.ts';
import type { KubectlOptions } from '../../../cmd/kubectl-chain/core/output/options.ts';
import { KubeHttp } from '../../../src/kube/kube-http.ts';
import type { ClusterConfig } from '../../../src/kube/kubeconfig.ts';
import { readPodMetrics } from '../../../src/kube/pod-metrics.ts';
import { startRecordingServer, type RecordingServer } from './recording-server.ts';

let server: RecordingServer;
let http: KubeHttp;

const account = (): ClusterConfig => ({
  server: new URL(`https://127.0.0.1:${server.port}`),
  tls: { ca: server.certificates.caBundlePem, cert: '', key: '', serverName: '', isVerified: true },
  proxy: '',
  headers: { authorization: 'Bearer own' },
  plugin: undefined,
});
const secretInPod = (flags: KubectlOptions, timeoutMs = 60_000): SecretApi =>
  new SecretApi(inClusterTransport(account, flags, timeoutMs), 'shop', 'evidence');
const requests = () => server.received.map(({ path, headers }) => [path, headers]);

beforeEach(async () => {
  server = await startRecordingServer();
  http = new KubeHttp(account);
});

afterEach(async () => {
  http.close();
  await server.close();
});

test('Pod metrics are read with the identity and on the connection of the node', async () => {
  const items = [{ timestamp: '2026-01-01T00:00:00Z', containers: [{ usage: { cpu: '5n', memory: '1Ki' } }] }];
  server.answer = (_, response) => void response.end(JSON.stringify({ items }));
  expect([await readPodMetrics(http, undefined), await readPodMetrics(http, 'shop')]).toEqual([items, items]);
  expect(requests()).toEqual([
    ['/apis/metrics.k8s.io/v1beta1/pods', account().headers],
    ['/apis/metrics.k8s.io/v1beta1/namespaces/shop/pods', account().headers],
  ]);
  expect(server.sockets.size).toBe(1);
});

test('an error that is plain text keeps its reason', async () => {
  server.answer = (_, response) => void response.writeHead(503).end('service unavailable\n');
  await expect(readPodMetrics(http, undefined)).rejects.toThrow('service unavailable; is metrics-server installed');
});

test('a request that is never answered times out', async () => {
  server.answer = () => undefined;
  await expect(readPodMetrics(http, undefined, 50)).rejects.toThrow('no answer');
  await expect(secretInPod({}, 50).read()).rejects.toThrow('shop/evidence: no answer');
});

test('in a pod, bind uses the service account, and flags override it', async () => {
  server.answer = (_, response) => void response.writeHead(404).end();
  expect(await secretInPod({}).read()).toBeUndefined();
  await secretInPod({ token: 'other', as: 'ann', server: `${account().server.href}prefix/` }).read();
  expect(requests()).toEqual([
    ['/api/v1/namespaces/shop/secrets/evidence', account().headers],
    ['/prefix/api/v1/namespaces/shop/secrets/evidence', { authorization: 'Bearer other', 'impersonate-user': 'ann' }],
  ]);
  await expect(secretInPod({ server: `http://127.0.0.1:${server.port}` }).read()).rejects.toThrow('https://');
});
