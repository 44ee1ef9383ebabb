/** test/cluster/store/templates.ts has what real controllers make. */
import { describe, expect, test } from 'vitest';
import { policyWeakenings } from '../../../../cmd/kubectl-chain/configuration/policies/policy-weakenings.ts';
import { parsePolicySpec } from '../../../../src/governance/policy-parse.ts';
import type { Plain } from '../../change/reviews.ts';
import { objectOf, Signer, withMetadata, withSpec } from './signer.ts';

const SHOP = { namespaces: ['shop'] };
const MUTATORS = { resources: [{ group: 'admissionregistration.k8s.io', resource: 'mutating*' }] };
const POLICY = { match: [SHOP, MUTATORS], templates: 'enforce' };
const UNASKED = 'no approved or adopted workload asks';

const labels = { app: 'web' };
const main = { name: 'main', image: 'v2' };
const templateOf = (image: string): Plain => ({ metadata: { labels }, spec: { containers: [{ ...main, image }] } });
const workload = (kind: string, name: string, image = 'v2'): Plain =>
  objectOf(kind === 'Job' ? 'batch/v1' : 'apps/v1', kind, `shop/${name}`, {
    spec: { replicas: 1, selector: { matchLabels: labels }, template: templateOf(image) },
  });
const ownedBy = ({ apiVersion, kind, metadata: { name, uid } }: Plain, object: Plain): Plain =>
  withMetadata(object, { ownerReferences: [{ apiVersion, kind, name, uid, controller: true }] });
const podOf = (owner: Plain, image = 'v2'): Plain =>
  withSpec(ownedBy(owner, objectOf('v1', 'Pod', `shop/${owner['metadata'].name}-0`, templateOf(image))), {
    enableServiceLinks: true,
  });

const web = workload('Deployment', 'web');
const set = ownedBy(web, workload('ReplicaSet', 'web-2'));
const pod = podOf(set);

const keyOf = ({ kind, metadata }: Plain): string =>
  [`${kind.toLowerCase()}s`, metadata.namespace, metadata.name].filter(Boolean).join('/');

async function signerWith(objects: readonly Plain[], policy: object = {}) {
  const signer = await Signer.start([{ ...POLICY, ...policy }]);
  for (const object of [objectOf('v1', 'Namespace', 'shop'), ...objects]) signer.has(keyOf(object), object);
  return { signer, verdict: (object: Plain, more = {}) => signer.verdict(keyOf(object), object, more) };
}

test('P1 a Pod needs a record unless it is exactly what its template asks for', async () => {
  const { signer, verdict } = await signerWith([web, set]);
  const withMain = (more: Plain): Plain => withSpec(pod, { containers: [{ ...main, ...more }] });
  const forged = {
    '/spec/containers/[name=main]/image': podOf(set, 'other'),
    '/env/': withMain({ env: [{ name: 'JOB_COMPLETION_INDEX', value: '1' }] }),
    '/appArmorProfile': withMain({ securityContext: { appArmorProfile: { type: 'Unconfined' } } }),
    '/spec/ephemeralContainers': withSpec(pod, { ephemeralContainers: [main] }),
    '/spec/volumes': withSpec(pod, { volumes: [{ name: 'kube-api-access-bcdfg', hostPath: { path: '/' } }] }),
    '/spec/serviceAccountName': withSpec(pod, { serviceAccountName: 'admin' }),
    '/spec/fieldOfTomorrow': withSpec(pod, { fieldOfTomorrow: true }),
    '/metadata/labels/role': withMetadata(pod, { labels: { ...labels, role: 'db' } }),
    '/metadata/finalizers': withMetadata(pod, { finalizers: ['example.com/hold'] }),
    'mirror Pod': withMetadata(pod, { annotations: { 'kubernetes.io/config.mirror': '' } }),
    'one owner': withMetadata(pod, { ownerReferences: [...pod['metadata'].ownerReferences, { name: 'other' }] }),
    [UNASKED]: withMetadata(pod, { name: 'db-0' }),
  };
  expect(await verdict(pod)).toBe('free');
  for (const [reason, object] of Object.entries(forged)) expect(await verdict(object)).toContain(reason);
  await signer.admit('pods', null, podOf(set, 'voted'));
  expect(await verdict(podOf(set, 'voted'))).toBe('recorded');
});

test('templates are enforced only where a policy asks', async () => {
  const elsewhere = { match: [{ namespaces: ['bank'] }, { ...SHOP, names: ['web*'] }] };
  for (const policy of [{ templates: 'observe' }, elsewhere])
    expect(await (await signerWith([web, set], policy)).verdict(podOf(set, 'other'))).toBe('free');
});

test('P1 each owner up to the root must exist, as of the read barrier', async () => {
  const { signer, verdict } = await signerWith([web, set]);
  expect(await verdict(podOf(withMetadata(set, { uid: 'other' })))).toContain(UNASKED);
  signer.catchUp = () => signer.lost(keyOf(web), 60_000);
  expect(await verdict(pod)).toContain(UNASKED);
});

test.each([
  [5_000, [true, true]],
  [20_000, [false, true]],
  [40_000, [false, false]],
])(
  'a race is no finding: %d ms after its owner went, the sender and a signer accept a Pod: %j',
  async (ageMs, accepted) => {
    const { signer, verdict } = await signerWith([web, set]);
    signer.lost(keyOf(set), ageMs);
    expect([await verdict(pod), await verdict(pod, { claimed: null })].map((one) => one === 'free')).toEqual(accepted);
  },
);

test('P1 nobody rolls a Deployment back through its old ReplicaSet', async () => {
  const old = ownedBy(web, workload('ReplicaSet', 'web-1', 'v1'));
  const { signer, verdict } = await signerWith([web, withSpec(old, { replicas: 0 })]);
  expect(await verdict(podOf(old, 'v1'))).toContain(UNASKED);
  expect(await verdict(old)).toContain('no Deployment has the template');
  signer.has(keyOf(web), workload('Deployment', 'web', 'v1'));
  expect(await verdict(old)).toBe('free');
});

test('P1 a new ReplicaSet has the labels by which its Deployment keeps it', async () => {
  const { verdict } = await signerWith([web]);
  expect(await verdict(withMetadata(set, { labels }))).toBe('free');
  expect(await verdict(set)).toContain('/metadata/labels/app');
});

test('P1 a StatefulSet has Pods of its template and of its current revision, which only moves forward', async () => {
  const db = (currentRevision: string): Plain => ({ ...workload('StatefulSet', 'db'), status: { currentRevision } });
  const revisions = ['v0', 'v1', 'v2'].map((image) => {
    const data = { spec: { template: { ...templateOf(image), $patch: 'replace' } } };
    return ownedBy(db(''), objectOf('apps/v1', 'ControllerRevision', `shop/${image}`, { data }));
  });
  const { verdict } = await signerWith([db('v1'), ...revisions]);
  const member = (image: string): Plain => withSpec(podOf(db(''), image), { hostname: 'db-0' });
  for (const honest of [member('v1'), member('v2'), db('v2')]) expect(await verdict(honest)).toBe('free');
  expect(await verdict(member('v0'))).toContain('/image');
  expect(await verdict(withMetadata(member('v2'), { name: 'db-1' }))).toContain(UNASKED);
  expect(await verdict(db('v0'))).toContain('currentRevision');
});

test('P1 a finished Job does not run again', async () => {
  const job = workload('Job', 'migrate');
  const { signer, verdict } = await signerWith([job]);
  expect(await verdict(podOf(job))).toBe('free');
  signer.has(keyOf(job), { ...job, status: { conditions: [{ type: 'Complete', status: 'True' }] } });
  expect(await verdict(podOf(job))).toContain(UNASKED);
  expect(await verdict(job)).toContain('has finished');
});

describe('mutations', () => {
  const rules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }];
  const injector = (matchLabels: Plain): Plain =>
    objectOf('admissionregistration.k8s.io/v1', 'MutatingWebhookConfiguration', 'mesh', {
      webhooks: [{ name: 'mesh', rules, objectSelector: { matchLabels } }],
    });
  const meshed = (image: string): Plain => withSpec(pod, { containers: [{ name: 'proxy', image }, main] });

  test('a governed mutator that selects the template explains a sidecar, but no other image', async () => {
    const { verdict } = await signerWith([web, set, injector(labels)]);
    expect(await verdict(meshed('proxy:1'))).toBe('free');
    expect(await verdict(podOf(set, 'other'))).toContain('/image');
    const ungoverned = await signerWith([web, set, injector(labels)], { match: [SHOP] });
    expect(await ungoverned.verdict(meshed('proxy:1'))).toContain('[name=proxy]');
    const ofOthers = await signerWith([web, set, injector({ mesh: 'on' })]);
    expect(await ofOthers.verdict(withMetadata(meshed('proxy:1'), { labels: { mesh: 'on' } }))).toContain('differs');
  });

  test('a policy that lists them allows no others', async () => {
    const mutations = { paths: ['/spec/containers/[name=proxy]/**'], images: ['proxy:*'] };
    const { verdict } = await signerWith([web, set, injector(labels)], { mutations });
    expect(await verdict(meshed('proxy:1'))).toBe('free');
    expect(await verdict(meshed('other'))).toContain('image other');
    expect(await verdict(withSpec(pod, { hostPID: true }))).toContain('/spec/hostPID');
  });
});

describe('the policy', () => {
  const parsed = (more: object, version = 8) =>
    parsePolicySpec({ clusters: ['*'], require: { approvals: 2 }, ...POLICY, ...more }, version);

  test('needs version 8 of the rules, and whole namespaces', () => {
    expect(() => parsed({}, 7)).toThrow('spec.templates');
    expect(() => parsed({ match: [{ ...SHOP, operations: ['CREATE'] }] })).toThrow('whole namespaces');
    expect(() => parsed({ templates: undefined, mutations: {} })).toThrow('spec.templates');
  });

  test.each([
    [{}, { templates: 'observe' }, /no longer enforced/],
    [{ mutations: {} }, {}, /any container/],
    [{ mutations: {} }, { mutations: { paths: ['/spec/**'], images: ['*'] } }, /paths.*spec.*images/],
  ])('voters are shown that %j -> %j is weaker, and the reverse is not', (old, next, said) => {
    expect(policyWeakenings(parsed(old), parsed(next)).join()).toMatch(said);
    expect(policyWeakenings(parsed(next), parsed(old))).toEqual([]);
  });
});
