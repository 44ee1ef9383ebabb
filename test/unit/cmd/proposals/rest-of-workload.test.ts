import { expect, test } from 'vitest';
import { restOfWorkload } from '../../../../cmd/kubectl-chain/core/proposals/folding/rest-of-workload.ts';
import type { JsonObject } from '../../../../src/types/json.ts';

const PLACE = { group: 'apps', resource: 'deployments', subresource: '', namespace: 'shop', name: 'web' };
const IMAGE = ['spec', 'template', 'spec', 'containers', { name: 'web' }, 'image'];
const LABELS = { app: 'web', 'app.kubernetes.io/version': '2' };
const CONTAINER = {
  name: 'web',
  image: 'web:2',
  imagePullPolicy: 'IfNotPresent',
  ports: [{ name: 'http', containerPort: 80, protocol: 'TCP' }],
  resources: { limits: { cpu: '1' } },
  readinessProbe: { httpGet: { path: '/', port: 'http', scheme: 'HTTP' }, periodSeconds: 5 },
};

/** The lines after the title, for a new image of the container `web`. */
function rest(container: JsonObject, pod: JsonObject = {}, metadata: JsonObject = {}, place = PLACE) {
  const template = {
    metadata: { labels: LABELS, ...metadata },
    spec: { containers: [{ ...CONTAINER, ...container }], dnsPolicy: 'ClusterFirst', securityContext: {}, ...pod },
  };
  const object = {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: {
      uid: 'a1',
      name: 'web',
      namespace: 'shop',
      labels: LABELS,
      annotations: { 'meta.helm.sh/release-name': 'web' },
    },
    spec: { replicas: 2, selector: { matchLabels: { app: 'web' } }, template },
  };
  return restOfWorkload(place, {
    whole: { v: 1, operation: 'UPDATE', options: '', old: {}, new: object },
    changes: [{ path: IMAGE, old: 'web:1', new: 'web:2' }],
  })?.slice(1);
}

test('labels, ports, probes, resources and defaults take no line', () => {
  expect(rest({})).toEqual([]);
});

test.each<[string, JsonObject]>([
  ['command: [sh, "-c", "a, b\\nc"]', { command: ['sh', '-c', 'a, b\nc'] }],
  ['env: [A: a, A: b]', { env: ['a', 'b'].map((value) => ({ name: 'A', value })) }],
  ['envFrom: [{secretRef: {name: db}}]', { envFrom: [{ secretRef: { name: 'db' } }] }],
  ['securityContext: {privileged: true}', { securityContext: { privileged: true } }],
  ['imagePullPolicy: Always', { imagePullPolicy: 'Always' }],
  ['ports: [{hostPort: 22}]', { ports: [{ containerPort: 22, hostPort: 22 }] }],
  ['readinessProbe: {exec: {command: [evil]}}', { readinessProbe: { exec: { command: ['evil'] } } }],
  ['args: [" containers ports name: a"]', { args: [' containers ports name: a'] }],
  ['later: {}', { later: {} }],
])('P1 a container shows %s', (text, container) => {
  expect(rest(container)).toEqual([`  container web: {${text}}`]);
});

test.each<[string, JsonObject, JsonObject?]>([
  ['pod: {serviceAccountName: admin}', { serviceAccountName: 'admin', serviceAccount: 'admin' }],
  ['pod: {serviceAccount: admin}', { serviceAccount: 'admin' }],
  ['pod: {volumes: [{name: v, hostPath: {path: /}}]}', { volumes: [{ name: 'v', hostPath: { path: '/' } }] }],
  ['initContainer first: {image: "web:2"}', { initContainers: [{ name: 'first', image: 'web:2' }] }],
  ['object: {spec: {template: {metadata: {labels: {inject: web}}}}}', {}, { labels: { inject: 'web' } }],
  ['object: {spec: {template: {metadata: {annotations: {app: web}}}}}', {}, { annotations: { app: 'web' } }],
])('P1 a line shows %s', (line, pod, metadata) => {
  expect(rest({}, pod, metadata)).toEqual([`  ${line}`]);
});

test('P1 nothing is known to be harmless in a custom resource', () => {
  expect(rest({}, {}, {}, { ...PLACE, group: 'example.org' })).toBeUndefined();
});
