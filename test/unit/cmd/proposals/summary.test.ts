import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { highlightsOf } from '../../../../src/review/risks/summary.ts';
import { textAt } from '../../../../src/change/json.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';

const PINNED = `web@sha256:${'a'.repeat(64)}`;
const object = (resource: string, fields: JsonObject): JsonObject => ({
  resource,
  ...fields,
});
const podSpec = (container: JsonObject, pod: JsonObject = {}): JsonObject => ({
  containers: [{ name: 'web', image: PINNED, ...container }],
  ...pod,
});
const web = (container: JsonObject = {}, pod: JsonObject = {}): JsonObject =>
  object('deployments', { spec: { template: { spec: podSpec(container, pod) } } });
const secured = (securityContext: JsonObject): JsonObject => web({ securityContext });
const mounting = (volume: JsonObject, mount: JsonObject = {}): JsonObject =>
  web({ volumeMounts: [{ name: 'v', ...mount }] }, { volumes: [{ name: 'v', ...volume }] });
const service = (spec: JsonObject): JsonObject => object('services', { spec: { ports: [{ port: 443 }], ...spec } });
const balancer = (app: string): JsonObject => service({ type: 'LoadBalancer', selector: { app } });
const ingress = (path: string): JsonObject =>
  object('ingresses', { spec: { rules: [{ host: 'shop.example', http: { paths: [{ path }] } }] } });
const binding = (...names: string[]): JsonObject =>
  object('rolebindings', {
    roleRef: { kind: 'ClusterRole', name: 'admin' },
    subjects: names.map((name) => ({ kind: 'User', name })),
  });
const level = (name: string): JsonObject =>
  object('namespaces', { metadata: { labels: { 'pod-security.kubernetes.io/enforce': name } } });

const highlights = (old: JsonObject | null, changed: JsonObject | null) =>
  highlightsOf(
    { resource: textAt(changed ?? old, 'resource'), subresource: '', namespace: 'shop', name: 'web' },
    { whole: { v: 1, operation: 'UPDATE', options: '', old, new: changed } },
  );

const armoured = (profile: string, resource = 'deployments'): JsonObject => {
  const metadata = { annotations: { 'container.apparmor.security.beta.kubernetes.io/web': profile } };
  const pod = { metadata, spec: podSpec({}) };
  return object(resource, resource === 'pods' ? pod : { spec: { template: pod } });
};

const ROOT = { hostPath: { path: '/' } };
test.each<[string, JsonObject | null, JsonObject]>([
  ['image container web: web:1 -> web:2', web({ image: 'web:1' }), web({ image: 'web:2' })],
  ['image container setup: tool', web(), web({}, { initContainers: [{ name: 'setup', image: 'tool' }] })],
  ['image spec.image: db:3', null, object('databases', { spec: { image: 'db:3' } })],
  [`image container web: ${PINNED}`, null, object('pipelines', { spec: { steps: [{ pod: podSpec({}) }] } })],
  ['privilege container web privileged: true', secured({ privileged: false }), secured({ privileged: true })],
  ['privilege container web runAsUser: 0', web(), secured({ runAsUser: 0 })],
  ['privilege container web capabilities.add: SYS_ADMIN', web(), secured({ capabilities: { add: ['SYS_ADMIN'] } })],
  ['privilege container web runAsNonRoot: no longer true', secured({ runAsNonRoot: true }), web()],
  ['privilege container web AppArmor: unconfined', web(), armoured('unconfined')],
  [
    'privilege container web AppArmor: localhost/all',
    armoured('localhost/few', 'pods'),
    armoured('localhost/all', 'pods'),
  ],
  ['privilege container web AppArmor: no longer runtime/default', armoured('runtime/default'), web()],
  ['privilege hostPID: true', web(), web({}, { hostPID: true })],
  ['privilege serviceAccountName: deployer', web(), web({}, { serviceAccountName: 'deployer' })],
  ['privilege container web mounts a writable hostPath: /', mounting(ROOT, { readOnly: true }), mounting(ROOT)],
  ['privilege grants ClusterRole admin to: User bob', binding('alice'), binding('alice', 'bob')],
  [
    'privilege allows: get on secrets of core',
    null,
    object('roles', { rules: [{ apiGroups: [''], resources: ['secrets'], verbs: ['get'] }] }),
  ],
  ['privilege Pod Security level: no longer restricted', level('restricted'), level('baseline')],
  ['secret container web mounts: db', web(), mounting({ secret: { secretName: 'db' } })],
  ['secret container web mounts: tls', web(), mounting({ projected: { sources: [{ secret: { name: 'tls' } }] } })],
  ['secret container web reads: db', web(), web({ envFrom: [{ secretRef: { name: 'db' } }] })],
  [
    'secret container web reads: db, key pw',
    web(),
    web({ env: [{ valueFrom: { secretKeyRef: { name: 'db', key: 'pw' } } }] }),
  ],
  ['exposure container web hostPort: 80', web(), web({ ports: [{ hostPort: 80 }] })],
  ['exposure NodePort from anywhere to ports: 443', service({ type: 'ClusterIP' }), service({ type: 'NodePort' })],
  ['exposure LoadBalancer from anywhere to ports: 443', balancer('web'), balancer('db')],
  ['exposure sets routes for: shop.example', ingress('/shop'), ingress('/')],
  ['exposure sets routes for: a, every host', null, object('ingresses', { spec: { rules: [{ host: 'a' }, {}] } })],
  ['privilege container web mounts a writable hostPath: /', mounting(ROOT, { subPath: 'tmp' }), mounting(ROOT)],
  ['privilege grants ClusterRole admin to: User eve', null, { ...binding('eve'), kind: 'Eviction' }],
  ['image spec.image: db:4', null, object('databases', { spec: { image: { repository: 'db', tag: '4' } } })],
])('the summary names only this: %s', (line, old, changed) => {
  expect(highlights(old, changed).map(({ topic, text }) => `${topic} ${text}`)).toEqual([line]);
  expect(highlights(changed, changed)).toEqual([]);
});

test('hardening, a lost privilege and an internal Service make no summary', () => {
  const hardened = secured({ runAsNonRoot: true, runAsUser: 1000, capabilities: { drop: ['ALL'] } });
  const all = [...highlights(secured({ privileged: true }), hardened), ...highlights(null, service({}))];
  expect(all).toEqual([]);
  expect(highlights(level('baseline'), level('restricted'))).toEqual([]);
});

test.each(['web', 'web:2', 'registry.example:5000/web', 'web@sha256:abc'])('%s is noted as movable', (image) => {
  expect(highlights(web(), web({ image }))).toMatchObject([{ movableTag: true }]);
  expect(highlights(web({ image }), web())[0]).not.toHaveProperty('movableTag');
});

test('a custom resource with any values in familiar fields can be reviewed', async () => {
  const fields = ['spec', 'containers', 'image', 'env', 'securityContext', 'volumes', 'volumeMounts', 'rules', 'ports'];
  const { value } = fc.letrec<{ value: Json }>((tie) => ({
    value: fc.oneof(
      { maxDepth: 5 },
      fc.constantFrom(null, true, 0, 'x'),
      fc.array(tie('value'), { maxLength: 2 }),
      fc.dictionary(fc.constantFrom(...fields), tie('value'), { maxKeys: 4 }),
    ),
  }));
  await fc.assert(
    fc.property(
      fc.constantFrom('roles', 'rolebindings', 'services', 'ingresses', 'constructor'),
      value,
      (resource, any) => {
        const custom = object(resource, { spec: any, rules: any, subjects: any });
        expect(highlights(custom, custom)).toEqual([]);
      },
    ),
  );
});
