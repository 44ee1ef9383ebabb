import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { NEVER_ASKED } from '../../../src/review/configuration/policies/namespace-policy.ts';
import { matchesAnyGlob } from '../../../src/governance/pattern.ts';
import { PATCHES, SAMPLES } from '../fixtures/every-resource.ts';
import { openFindings } from '../harness/findings.ts';
import { asAdmin, createNamespace } from '../harness/objects.ts';
import { outcomeOf, rejectRefusals, type Request } from './outcomes.ts';
import { govern, world } from './shared-playground.ts';

const NAMESPACE = 'every-verb';
const ROLES = ['edit', 'admin'];
const CORE = `/api/v1/namespaces/${NAMESPACE}`;
const CRDS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const READS = ['get', 'list', 'watch'];
const METHODS: Readonly<Record<string, string>> = {
  get: 'GET',
  create: 'POST',
  update: 'PUT',
  patch: 'PATCH',
  delete: 'DELETE',
  deletecollection: 'DELETE',
};
const ANNOTATED = { metadata: { annotations: { changed: 'true' } } };

/** An entry of discovery. `api`: the group and version that serve it. */
interface Served {
  readonly api: string;
  readonly name: string;
  readonly kind: string;
  readonly namespaced: boolean;
  readonly verbs: readonly string[];
  readonly group?: string;
  readonly version?: string;
}

const rootOf = (api: string): string => (api === 'v1' ? '/api/v1' : `/apis/${api}`);
const isConnection = ({ kind }: Served): boolean => kind.endsWith('Options');
const isListed = ({ api, name }: Served): boolean =>
  NEVER_ASKED.some(({ resources }) => matchesAnyGlob(resources, `${api.split('/').at(-2) ?? ''}/${name}`));

async function discover(): Promise<readonly Served[]> {
  const { groups } = await asAdmin(world.playground, 'GET', '/apis');
  const apis = (groups as { versions: { groupVersion: string }[] }[]).flatMap(({ versions }) => versions);
  const lists = ['v1', ...apis.map(({ groupVersion }) => groupVersion)].map(async (api) => {
    const { resources } = await asAdmin(world.playground, 'GET', rootOf(api));
    return (resources as Served[]).map((resource) => ({ ...resource, api }));
  });
  return (await Promise.all(lists)).flat();
}

/** A valid request with this verb that changes something. */
async function requestFor(served: Served, verb: string): Promise<Request> {
  const { api, name, kind, namespaced, group, version } = served;
  const [resource = '', subresource] = name.split('/');
  const method = METHODS[verb] ?? verb;
  const collection = `${rootOf(api)}${namespaced ? `/namespaces/${NAMESPACE}` : ''}/${resource}`;
  const path = `${collection}/${resource === 'namespaces' ? NAMESPACE : 'sample'}${subresource ? `/${subresource}` : ''}`;
  if (isConnection(served) || verb === 'delete') return [method, path];
  if (verb === 'deletecollection') return [method, collection];
  if (verb === 'create') {
    const type = { apiVersion: group ? `${group}/${version}` : api, kind };
    return [method, subresource ? path : collection, { ...type, metadata: { name: 'sample' }, ...SAMPLES[name] }];
  }
  const patch = PATCHES[subresource ?? ''] ?? ANNOTATED;
  if (verb === 'patch') return [method, path, patch];
  const options = { method: 'PATCH', contentType: 'application/merge-patch+json', body: patch };
  return [method, path, (await world.playground.cluster.request(`${path}?dryRun=All`, options)).json<object>()];
}

/** As a dry run, whose warning says what the write needs. A token has none, and is refused. */
const dryRun = ([method, path, body]: Request, user?: string): Promise<string> =>
  outcomeOf([method, `${path}?dryRun=All`, body], user);

describe('the policy of a governed namespace', () => {
  let discovery: readonly Served[];

  beforeAll(async () => {
    const { playground } = world;
    discovery = await discover();
    await createNamespace(playground, NAMESPACE);
    for (const name of Object.keys(SAMPLES)) {
      const served = discovery.find((one) => one.name === name && one.verbs.includes('list'));
      if (served) expect(await outcomeOf(await requestFor(served, 'create')), name).toBe('free');
    }
    for (const role of ROLES)
      await asAdmin(playground, 'POST', `/apis/rbac.authorization.k8s.io/v1/namespaces/${NAMESPACE}/rolebindings`, {
        metadata: { name: role },
        roleRef: { kind: 'ClusterRole', name: role },
        subjects: [{ kind: 'User', name: `has-${role}` }],
      });
    await govern(NAMESPACE);
  }, 240_000);
  afterAll(rejectRefusals, 120_000);

  test.each(ROLES)(
    'P1 asks the role %s for votes on every verb of discovery that is not on the printed list',
    { timeout: 240_000 },
    async (role) => {
      const outcomes = new Map<string, string>();
      for (const served of discovery.filter((one) => !isListed(one)))
        for (const verb of served.verbs.filter((one) => isConnection(served) || !READS.includes(one))) {
          const send = isConnection(served) ? outcomeOf : dryRun;
          let outcome: string;
          // A controller may write the status between the read and the PUT.
          do outcome = await send(await requestFor(served, verb), `has-${role}`);
          while (outcome.includes('the object has been modified'));
          outcomes.set(`${verb} ${served.api}/${served.name}`, outcome);
        }
      expect([...outcomes].filter(([, outcome]) => outcome !== 'votes' && outcome !== 'forbidden')).toEqual([]);
      expect([...outcomes.values()].filter((outcome) => outcome === 'votes').length).toBeGreaterThan(100);
      expect(outcomes.get('create rbac.authorization.k8s.io/v1/roles')).toBe(role === 'admin' ? 'votes' : 'forbidden');
    },
  );

  test("P1 frees Helm's Secrets by name and type together, and only for a deployer", async () => {
    const [name, type] = ['sh.helm.release.v1.web.v1', 'helm.sh/release.v1'];
    const secrets = `${CORE}/secrets`;
    expect(await dryRun(['POST', secrets, { metadata: { name } }])).toBe('votes');
    expect(await dryRun(['POST', secrets, { metadata: { name: 'other' }, type }])).toBe('votes');
    expect(await outcomeOf(['POST', secrets, { metadata: { name }, type }])).toBe('free');
    expect(await outcomeOf(['PATCH', `${secrets}/${name}`, ANNOTATED])).toBe('free');
    expect(await outcomeOf(['PATCH', `${secrets}/${name}`, { stringData: { release: 'x' } }], 'has-edit')).toBe(
      'votes',
    );
    expect(await outcomeOf(['DELETE', `${secrets}/${name}`])).toBe('free');
  });

  test('P1 frees the creation of the namespace only if it has nothing but a name', async () => {
    const create = (metadata: object): Promise<string> =>
      dryRun(['POST', '/api/v1/namespaces', { metadata: { name: NAMESPACE, ...metadata } }]);
    const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': '{}' };
    expect(await create({ labels: { name: NAMESPACE }, annotations })).toContain('already exists');
    const ownerReferences = [{ apiVersion: 'v1', kind: 'Node', name: 'absent', uid: '1' }];
    for (const more of [
      { labels: { 'istio-injection': 'enabled' } },
      ANNOTATED.metadata,
      { finalizers: ['a.b/c'] },
      { ownerReferences },
    ])
      expect(await create(more), JSON.stringify(more)).toBe('votes');
  });

  // The Node does not exist, so an admitted request connects nowhere.
  test.each([
    ['absent/proxy/metrics/cadvisor', 'not found'],
    ['https:absent:10250/proxy/metrics?a=b', 'not found'],
    ['absent:8080/proxy/metrics', 'votes'],
    ['absent/proxy/metrics%2F..%2Fpods', 'votes'],
    ['absent/proxy/pods?path=/metrics', 'votes'],
  ])('P1 answers nodes/%s with: %s', async (path, expected) => {
    expect(await outcomeOf(['GET', `/api/v1/nodes/${path}`])).toContain(expected);
  });

  test('asks no vote for another namespace, or for the CRD of a kind without a namespace', async () => {
    await createNamespace(world.playground, 'ungoverned');
    expect(await outcomeOf(['DELETE', '/api/v1/namespaces/ungoverned'])).toBe('free');
    for (const [scope, expected] of Object.entries({ Cluster: 'free', Namespaced: 'votes' })) {
      const group = `${scope.toLowerCase()}.example`;
      const versions = [{ name: 'v1', served: false, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }];
      const spec = { group, scope, names: { kind: 'Thing', plural: 'things' }, versions };
      await asAdmin(world.playground, 'POST', CRDS, { metadata: { name: `things.${group}` }, spec });
      expect(await dryRun(['PATCH', `${CRDS}/things.${group}`, { spec: { names: { categories: ['a'] } } }])).toBe(
        expected,
      );
      expect(await dryRun(['DELETE', `${CRDS}/things.${group}`])).toBe(expected);
    }
  });

  test('P4 raises no finding about an object of any kind', async () => {
    expect(await openFindings(world.committee.reader)).toEqual([]);
  });
});
