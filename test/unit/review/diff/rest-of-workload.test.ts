import { expect, test } from 'vitest';
import { valueDiff } from '../../../../src/review/diff/body-diff.ts';
import { foldRows, isFolded } from '../../../../src/review/diff/folds.ts';
import { restOfWorkload } from '../../../../src/review/diff/rest-of-workload.ts';
import { diffLines } from '../../../../src/review/terminal/diff.ts';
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
function rest(
  container: JsonObject,
  pod: JsonObject = {},
  metadata: JsonObject = {},
  { place = PLACE, selector = {}, changed = IMAGE } = {},
) {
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
    spec: { replicas: 2, selector: { matchLabels: { app: 'web', ...selector } }, template },
  };
  const rows = restOfWorkload(place, {
    whole: { v: 1, operation: 'UPDATE', options: '', old: {}, new: object },
    changes: [{ path: changed, old: 'web:1', new: 'web:2' }],
  });
  return rows && diffLines(rows.slice(1));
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

test.each(["metadata.annotations['kubectl.kubernetes.io/restartedAt']", "metadata.labels['app']", 'metadata.labels'])(
  'P1 labels and annotations are shown if the Pod reads %s',
  (fieldPath) => {
    const metadata = {
      labels: { app: 'web', 'helm.sh/chart': 'evil' },
      annotations: { 'kubectl.kubernetes.io/restartedAt': 'curl' },
    };
    const downwardAPI = { items: [{ path: 'x', fieldRef: { fieldPath } }] };
    for (const lines of [
      rest({ env: [{ name: 'X', valueFrom: { fieldRef: { fieldPath } } }] }, {}, metadata),
      rest({}, { volumes: [{ name: 'v', downwardAPI }] }, metadata),
      rest({}, { volumes: [{ name: 'v', projected: { sources: [{ downwardAPI }] } }] }, metadata),
    ])
      expect(lines?.at(-1)).toMatch(/template: .*app: web, helm.sh\/chart: evil.*restartedAt: curl/);
  },
);

test('P1 resources are shown if a container reads them, and the target of a probe if it is another host', () => {
  const env = [{ name: 'X', valueFrom: { resourceFieldRef: { resource: 'limits.cpu' } } }];
  expect(rest({ env })?.[0]).toContain('resources: {limits: {cpu: "1"}}');
  const readinessProbe = { httpGet: { host: 'db', path: '/drop', port: 80 } };
  expect(rest({ readinessProbe })?.[0]).toContain('{host: db, path: /drop, port: 80}');
});

test.each(['azure.workload.identity/use', 'sidecar.istio.io/inject'])('P1 the selector does not hide %s', (key) => {
  const selector = { [key]: 'true' };
  expect(rest({}, {}, { labels: { ...LABELS, ...selector } }, { selector })).toEqual([
    `  object: {spec: {template: {metadata: {labels: {${key}: "true"}}}}}`,
  ]);
});

test.each(['volumes', 'initContainers'])(
  'P1 a new image in %s does not hide that of a container of the same name',
  (list) => {
    expect(rest({}, {}, {}, { changed: IMAGE.with(3, list) })).toEqual(['  container web: {image: "web:2"}']);
  },
);

test('P1 a long change of an annotation is not folded for a Pod, which may read it in a field that the diff lacks', () => {
  const diff = valueDiff(undefined, 'x'.repeat(30_000), ['metadata', 'annotations', 'script']);
  expect(foldRows([diff], [PLACE]).map(isFolded)).toEqual([true]);
  expect(foldRows([diff], [{ ...PLACE, group: '', resource: 'pods' }])).toEqual([diff]);
});

test('P1 nothing is known to be harmless in a custom resource', () => {
  expect(rest({}, {}, {}, { place: { ...PLACE, group: 'example.org' } })).toBeUndefined();
});
