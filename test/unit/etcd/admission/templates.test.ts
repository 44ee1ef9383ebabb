/** test/cluster/store/templates.ts has what real controllers make. */
import { describe, expect, test } from 'vitest';
import { policyWeakenings } from '../../../../src/review/configuration/policies/policy-weakenings.ts';
import { parsePolicySpec } from '../../../../src/governance/policy-parse.ts';
import { podCreate, type Plain } from '../../change/reviews.ts';
import { objectOf, Signer, withMetadata, withSpec } from './signer.ts';

const SHOP = { namespaces: ['shop'] };
const MUTATORS = { resources: [{ group: 'admissionregistration.k8s.io', resource: 'mutating*' }] };
const POLICY = { match: [SHOP, MUTATORS], templates: 'enforce' };
const UNASKED = 'no approved or adopted workload asks';

const { spec: tokenSpec } = podCreate('bcdfg')['request'].object;
const [TOKEN_VOLUME, TOKEN_MOUNT] = [tokenSpec.volumes[0], tokenSpec.containers[0].volumeMounts[0]];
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

type Case = readonly [verdict: string, write: Plain, ...stored: readonly Plain[]];

/** Each case starts with a store that has only its own objects. */
async function expectVerdicts(cases: Readonly<Record<string, Case>>): Promise<void> {
  const { signer, verdict } = await signerWith([]);
  for (const [what, [expected, write, ...stored]] of Object.entries(cases)) {
    signer.clear();
    for (const object of stored) signer.has(keyOf(object), object);
    expect.soft(await verdict(write), what).toContain(expected);
  }
}

test('P1 a Job has the spec of its CronJob, with the defaults of the API server', async () => {
  const cronJob = (spec: Plain, more: Plain = {}): Plain =>
    objectOf('batch/v1', 'CronJob', 'shop/nightly', {
      spec: { jobTemplate: { spec: { template: templateOf('v2'), ...spec } }, ...more },
    });
  const job = (spec: Plain, name = 'nightly-29000000'): Plain => {
    const matchLabels = { 'batch.kubernetes.io/controller-uid': `uid-${name}` };
    const named = { 'controller-uid': `uid-${name}`, 'batch.kubernetes.io/job-name': name, 'job-name': name };
    const template = withMetadata(templateOf('v2'), { labels: { ...labels, ...matchLabels, ...named } });
    const defaults = { backoffLimit: 6, completionMode: 'NonIndexed', selector: { matchLabels }, template };
    return ownedBy(cronJob({}), objectOf('batch/v1', 'Job', `shop/${name}`, { spec: { ...defaults, ...spec } }));
  };
  const [once, wide] = [{ parallelism: 1, completions: 1 }, { parallelism: 3 }];
  const byIndex = { ...wide, backoffLimitPerIndex: 1 };
  await expectVerdicts({
    'one Pod, by default': ['free', job(once), cronJob({})],
    'more Pods at once': ['/spec/parallelism', job({ ...once, ...wide }), cronJob({})],
    'more completions': ['/spec/completions', job({ ...once, completions: 9 }), cronJob({})],
    'the stated parallelism': ['free', job(wide), cronJob(wide)],
    'completions beside it': ['/spec/completions', job({ ...once, ...wide }), cronJob(wide)],
    'no limit of retries beside one for each index': [
      'free',
      job({ ...byIndex, backoffLimit: 2 ** 31 - 1 }),
      cronJob(byIndex),
    ],
    'a name without a time': [UNASKED, job(once, 'nightly-now'), cronJob({})],
    'a suspended CronJob': [UNASKED, job(once), cronJob({}, { suspend: true })],
  });
});

test('P1 a Pod has what built-in admission adds to its template, and nothing like it', async () => {
  const asking = (spec: Plain, kind = 'ReplicaSet'): Plain =>
    withSpec(workload(kind, 'web-2'), { template: withSpec(templateOf('v2'), spec) });
  const withMain = (more: Plain, spec: Plain = {}): Plain => ({ containers: [{ ...main, ...more }], ...spec });
  const plain = asking({});
  const made = (spec: Plain): Plain => withSpec(pod, spec);
  const account = objectOf('v1', 'ServiceAccount', 'shop/default');
  const token = withMain({ volumeMounts: [TOKEN_MOUNT] }, { volumes: [TOKEN_VOLUME] });
  const ownToken = { volumes: [{ name: 'kube-api-access-own', emptyDir: {} }] };
  const onPort = (port: Plain, spec?: Plain): Plain => withMain({ ports: [{ containerPort: 80, ...port }] }, spec);
  const onHost = { hostNetwork: true };
  const limited = (limits: Plain): Plain => ({ resources: { limits } });
  const confined = { securityContext: { appArmorProfile: { type: 'RuntimeDefault' } } };
  const annotated = (profile: string): Plain =>
    withMetadata(made(confined), { annotations: { 'container.apparmor.security.beta.kubernetes.io/main': profile } });
  const [a, b] = ['a', 'b'].map((name) => ({ name, emptyDir: {} }));
  // prettier-ignore
  await expectVerdicts({
    'the default account': ['free', made({ serviceAccountName: 'default', serviceAccount: 'default' }), plain],
    'its token': ['free', made(token), plain, account],
    'no token, although it may have one': ['free', made({ volumes: [TOKEN_VOLUME] }), plain, account],
    'a token that its account withholds': ['/spec/volumes', made(token), plain, { ...account, automountServiceAccountToken: false }],
    'a token beside that of the template': ['/spec/volumes', made({ volumes: [...ownToken.volumes, TOKEN_VOLUME] }), asking(ownToken), account],
    'images that are always pulled': ['free', made(withMain({ imagePullPolicy: 'Always' })), plain],
    'images that are never pulled': ['/imagePullPolicy', made(withMain({ imagePullPolicy: 'Never' })), plain],
    'a port of the host in its network': ['free', made(onPort({ hostPort: 80 }, onHost)), asking(onPort({}, onHost))],
    'a port of the host outside it': ['/hostPort', made(onPort({ hostPort: 80 })), asking(onPort({}))],
    'one more limit': ['free', made(limited({ cpu: '1', memory: '1Gi' })), asking(limited({ cpu: '1' }))],
    'another limit': ['/limits/cpu', made(limited({ cpu: '9' })), asking(limited({ cpu: '1' }))],
    'its AppArmor profile as an annotation': ['free', annotated('runtime/default'), asking(confined)],
    'another profile as an annotation': ['apparmor', annotated('unconfined'), asking(confined)],
    'its volumes in another order': ['free', made({ volumes: [b, a] }), asking({ volumes: [a, b] })],
    'a terminating owner': [UNASKED, pod, withMetadata(plain, { deletionTimestamp: '2025-10-09T09:00:00Z' })],
  });
});

test('P1 the claim of an ephemeral volume has its name and its source', async () => {
  const dataSource = { kind: 'PersistentVolumeClaim', name: 'seed' };
  const owner = objectOf('v1', 'Pod', 'shop/p', {
    spec: { volumes: [{ name: 'cache', ephemeral: { volumeClaimTemplate: { spec: { dataSourceRef: dataSource } } } }] },
  });
  const claim = (name: string, spec: Plain = {}): Plain =>
    ownedBy(
      owner,
      objectOf('v1', 'PersistentVolumeClaim', `shop/${name}`, { spec: { dataSourceRef: dataSource, ...spec } }),
    );
  await expectVerdicts({
    'the source, which the API server has copied': ['free', claim('p-cache', { dataSource }), owner],
    'another source': ['/spec/dataSource', claim('p-cache', { dataSource: { ...dataSource, name: 'bank' } }), owner],
    'another name': [UNASKED, claim('p-other'), owner],
  });
});

test('the status and the scale of a workload change freely while no other template starts', async () => {
  const old = ownedBy(web, workload('ReplicaSet', 'web-1', 'v1'));
  const stopped = withSpec(old, { replicas: 0 });
  const db = { ...workload('StatefulSet', 'db'), status: { currentRevision: 'unknown' } };
  const job = workload('Job', 'migrate');
  const finished = { ...job, status: { conditions: [{ type: 'Complete', status: 'True' }] } };
  const counted = (object: Plain): Plain => ({ ...object, status: { ...object['status'], replicas: 1, ready: 1 } });
  await expectVerdicts({
    'an old ReplicaSet that still runs': ['free', withSpec(old, { replicas: 2 }), web, old],
    'an old ReplicaSet that stays at zero': ['free', counted(stopped), web, stopped],
    'the old ReplicaSet of a paused Deployment': ['free', old, withSpec(web, { paused: true }), stopped],
    'a StatefulSet that keeps its revision': ['free', counted(db), db],
    'a Job that runs': ['free', counted(job), job],
    'a Job that stays finished': ['free', counted(finished), finished],
  });
});

test('a refusal names at most five differences, from the closest version of the template', async () => {
  const { signer, verdict } = await signerWith([web, withSpec(set, { template: templateOf('v1') })]);
  signer.lost(keyOf(set), 0).has(keyOf(set), set);
  const withFields = (count: number, image = 'v2'): Plain =>
    withSpec(podOf(set, image), Object.fromEntries(Array.from({ length: count }, (_, i) => [`f${i}`, true])));
  for (const image of ['v1', 'v2']) expect(await verdict(withFields(1, image))).toContain('template in /spec/f0;');
  expect(await verdict(withFields(5))).toContain('/spec/f4;');
  expect(await verdict(withFields(6))).toContain('/spec/f4 and 1 more;');
});

test('the Pods of an exempt operator need no template', async () => {
  const writes = { operations: ['CREATE'], group: '', resources: ['pods'], reason: 'why' } as const;
  const signer = await Signer.start([POLICY], {
    operators: [{ user: 'system:serviceaccount:ops:operator', ...writes }],
  });
  expect(await signer.verdict(keyOf(pod), pod)).toBe('free');
  expect(await signer.verdict(keyOf(set), set)).toContain(UNASKED);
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
    expect(await verdict(withSpec(meshed('proxy:1'), { ephemeralContainers: [main] }))).toContain('differs');
    const ungoverned = await signerWith([web, set, injector(labels)], { match: [SHOP] });
    expect(await ungoverned.verdict(meshed('proxy:1'))).toContain('[name=proxy]');
    const ofOthers = await signerWith([web, set, injector({ mesh: 'on' })]);
    expect(await ofOthers.verdict(withMetadata(meshed('proxy:1'), { labels: { mesh: 'on' } }))).toContain('differs');
  });

  test('a mutator changes only the metadata of a ReplicaSet or ControllerRevision', async () => {
    const db = workload('StatefulSet', 'db');
    const ofAll = {
      ...injector({}),
      webhooks: [{ name: 'mesh', rules: [{ ...rules[0], apiGroups: ['*'], resources: ['*'] }] }],
    };
    const { verdict } = await signerWith([web, db, ofAll]);
    const metadata = { labels: { ...labels, mesh: 'on' } };
    const revisionOf = (template: Plain): Plain => {
      const data = { spec: { template: { ...template, $patch: 'replace' } } };
      return ownedBy(db, objectOf('apps/v1', 'ControllerRevision', 'shop/db-1', { metadata, data }));
    };
    const injected = withSpec(templateOf('v2'), { hostPID: true });
    for (const object of [withMetadata(set, metadata), revisionOf(templateOf('v2'))])
      expect(await verdict(object)).toBe('free');
    for (const object of [withSpec(withMetadata(set, metadata), { template: injected }), revisionOf(injected)])
      expect(await verdict(object)).toContain('hostPID');
  });

  test('a mutator whose updates need no vote explains nothing', async () => {
    const match = [SHOP, { ...MUTATORS, operations: ['CREATE'] }];
    const { verdict } = await signerWith([web, set, injector(labels)], { match });
    expect(await verdict(meshed('proxy:1'))).toContain('[name=proxy]');
  });

  test('a policy that lets a mutator change an image must list that image too', async () => {
    const mutations = { paths: ['/spec/containers/**'], images: ['mirror/*'] };
    const { verdict } = await signerWith([web, set], { mutations });
    expect(await verdict(podOf(set, 'mirror/v2'))).toBe('free');
    expect(await verdict(podOf(set, 'other'))).toContain('image other');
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
