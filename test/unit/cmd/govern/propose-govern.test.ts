/** What `propose govern` does to a chain. There is no API server here: test/cluster/govern has what it reads from one. */
import { expect, test } from 'vitest';
import { withTemplates } from '../../../../cmd/kubectl-chain/configuration/govern/store-templates.ts';
import { namespacePolicy } from '../../../../src/review/configuration/policies/namespace-policy.ts';
import { deployersOf } from '../../../../src/governance/deployers/entries.ts';
import { parsePolicySpec } from '../../../../src/governance/policy-parse.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { storedPolicy } from '../../governance/stored-policy.ts';
import { attested, updateRequest } from '../chain-fixtures.ts';
import { cleanUp, keyFile } from '../fake-terminal.ts';
import { begin } from './begin.ts';

cleanUp();

test('one proposal governs each namespace by a policy with its name, and says what it could not check', async () => {
  const { world, chain, decide } = begin();
  expect(await decide('shop bank shop')).toMatch(
    /^warning: cannot check that shop, bank[^]*^These need no votes:\n.*evicting/m,
  );
  expect(chain.policies().map(({ name, spec }) => [name, spec.baseline])).toEqual([
    ['bank', 'adopt'],
    ['cluster-wide', 'adopt'],
    ['shop', 'adopt'],
  ]);
  expect((await world.run('policies')).out).toMatch(/^shop .* shop /m);
});

test('the review shows how the policy differs from the standard one, and --full shows all of it', async () => {
  const { propose } = begin();
  const { err } = await propose('shop --mode warn --dry-run');
  expect(err).toMatch(/changes in shop need the approval of 2 organisations[^+]*, except for:\n\+ mode: warn\n(?!\+)/);
  expect((await propose('shop --mode warn --dry-run --full')).err).toContain('+ baseline: adopt');
});

test('a new policy enforces templates only in the store, and a repetition keeps the choice', async () => {
  const onEtcd = begin();
  expect(await onEtcd.decide('shop')).not.toContain('template');
  const { decide, specOf } = begin({ hooks: 2 }, () => ({ store: { cluster: 'prod' } }));
  const chosen = () => specOf('shop')?.templates;
  expect(await decide('shop')).toContain('The store refuses a Pod in shop');
  expect(chosen()).toBe('enforce');
  expect(await decide('shop --templates observe')).toContain('templates are no longer enforced');
  expect(await decide('shop --mode warn')).toContain('use --templates enforce to refuse such Pods');
  expect(chosen()).toBeUndefined();
});

test.each([
  ['ReplicaSet', 'web:1', 'enforce'],
  ['ReplicaSet', 'mirror.example/web:1', undefined],
  ['Node', 'web:1', undefined],
])('templates stop no Pod that runs today: of a %s, with image %s', (kind, image, chosen) => {
  const podWith = (image: string) => ({ spec: { containers: [{ name: 'web', image }] } });
  const resource = { group: '', version: 'v1', resource: '', kind: '', isNamespaced: true };
  const objects = [
    {
      apiVersion: 'apps/v1',
      kind: 'ReplicaSet',
      metadata: { uid: 'ReplicaSet' },
      spec: { template: podWith('web:1') },
    },
    {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'web-1', ownerReferences: [{ kind, name: 'web', uid: kind }] },
      ...podWith(image),
    },
  ].map((object) => ({ resource, object }));
  const inventory = { namespace: 'shop', objects, forbidden: [], errors: [] };
  const draft = parsePolicySpec(namespacePolicy('shop', { approvals: 2 }).spec, APP_VERSION_NEWEST);
  const situation = { flag: undefined, isInStore: true, isNew: true, governsMutators: true, inventory };
  expect(withTemplates('shop', draft, situation).spec.templates).toBe(chosen);
});

test.each([
  [['alpha'], 1],
  [['alpha'], 2],
  [['alpha', 'beta'], 1],
  [['alpha', 'beta', 'gamma'], 1],
])(
  "P1: with %j and %d votes each, nobody passes a change alone under a colleague's name",
  async (orgs, votesRequired) => {
    const { chain, decide } = begin({ orgs, votesRequired });
    await decide('prod-web');
    const id = chain.review(attested(updateRequest('v1', 'v2', `ann@${orgs.at(-1)}`)).change).result.proposal ?? 0;
    chain.held(id, orgs).vote('alpha', id, { member: 'bob' });
    expect(chain.proposal(id).state).toBe('OPEN');
    if (orgs.length === 1 && votesRequired === 1) chain.claim('alpha', id);
    else chain.vote(orgs[1] ?? 'alpha', id);
    expect(chain.proposal(id).state).toBe('APPROVED');
  },
);

test('the step from warn to enforce keeps exemptions and edits, and a repetition asks for no vote', async () => {
  const { name, spec } = namespacePolicy('shop', { approvals: 3 });
  // Without these two, the policy would count as one of earlier rules, and get them.
  const exclude = [
    { users: ['ci'] },
    { namespaces: ['shop'], traits: ['status-report'] },
    { traits: ['harmless-mutator'] },
  ];
  const { chain, propose, decide } = begin({ appVersion: 11, policies: [{ name, spec: { ...spec, exclude } }] });
  const before = chain.policies()[0]?.spec;
  expect(await decide('shop --mode warn')).toContain(
    'These need no votes in shop:\n  - users [ci]\n  - status reports\n  - changes to mutating webhooks and policies that do not affect governed objects\n  - writes by built-in',
  );
  expect(chain.policies()[0]?.spec).toEqual({ ...before, mode: 'warn' });
  await decide('shop');
  expect(chain.policies()[0]?.spec).toEqual(before);
  expect((await propose('shop')).err).toContain('nothing to do');
});

test('another policy with the name is replaced only on request', async () => {
  const spec = { clusters: ['*'], match: [{ namespaces: ['shop'], names: ['web'] }], require: { approvals: 3 } };
  const { propose, decide } = begin({ policies: [{ name: 'shop', spec }] });
  expect(await propose('shop')).toMatchObject({ code: 1, err: expect.stringContaining('--replace') });
  expect(await decide('shop --replace')).toContain('3 approvals -> 2');
});

test('the same vote extends a gate for chosen namespaces', async () => {
  const { world, decide } = begin({ namespaces: ['bank'] });
  expect(await decide('shop')).toContain('lets observers read the whole cluster');
  expect((await world.run('clusters', '-o=json')).out).toMatch(/"bank",\s*"shop"/);
});

test('with several clusters it names them, and --cluster-name chooses and adds', async () => {
  const { world, propose, decide, specOf } = begin({}, ({ clusters }) => ({
    clusters: [...clusters, { ...clusters[0], name: 'test' }],
  }));
  expect((await propose('shop --dry-run')).err).toContain('applies to the clusters prod, test');
  expect((await world.run('proposals')).out).toBe('');
  await decide('shop --cluster-name test');
  expect(specOf('shop')?.clusters).toEqual(['test']);
  await decide('shop --cluster-name prod');
  expect(specOf('shop')?.clusters.toSorted()).toEqual(['prod', 'test']);
});

test('with several clusters it also inspects a kube context that is tied to none of them', async () => {
  const { world, decide } = begin({}, ({ clusters }) => ({
    clusters: [...clusters, { ...clusters[0], name: 'test' }],
  }));
  world.kubectl = (args) => ({
    code: 0,
    stdout: Buffer.from(args.includes('api-resources') ? 'pods po v1 true Pod\n' : '{"kind": "List", "items": []}'),
    stderr: '',
  });
  expect(await decide('shop --server=https://api.example')).toContain('namespace shop: found 0 objects');
});

test.each([
  ['a new policy', [], 'shop'],
  ['a replaced policy', [storedPolicy('shop', { approvals: 1 }, 8)], 'shop --replace'],
])(
  "P1: the proposer of %s becomes its deployer, and a colleague's repetition asks for no vote",
  async (_what, policies, words) => {
    const { world, propose, decide, specOf } = begin({ policies, orgs: ['alpha'], votesRequired: 2 });
    const answer = { kind: 'List', items: [], status: { userInfo: { username: 'ann' } } };
    world.kubectl = (args) => ({
      code: 0,
      stdout: Buffer.from(args.includes('api-resources') ? 'pods po v1 true Pod\n' : JSON.stringify(answer)),
      stderr: '',
    });
    expect(await decide(`${words} --server=https://api.example`)).toContain(
      "the deployer ann can write Helm's release Secrets in shop",
    );
    expect(specOf('shop')?.exclude.filter(({ secretTypes }) => secretTypes)).toEqual([]);
    expect(specOf('shop')?.deployers).toEqual([{ user: 'ann' }]);
    answer.status.userInfo.username = 'bob';
    expect((await propose('shop --server=https://api.example')).err).toContain('nothing to do');
  },
);

test('a repetition leaves a policy of an older release as it is, with or without --keep-rules', async () => {
  const { propose } = begin({ appVersion: 11, policies: [storedPolicy('shop', { approvals: 2 }, 8)] });
  for (const line of ['shop', 'shop --keep-rules']) expect((await propose(line)).err).toContain('nothing to do');
});

test('P1: without a cluster only --deployer names deployers, and a ServiceAccount needs its token unless voters waive it', async () => {
  const { chain, propose, decide } = begin({ orgs: ['alpha'], votesRequired: 2 });
  const [ci, tenant] = ['system:serviceaccount:shop:ci', 'system:serviceaccount:shop:tenant'];
  expect(await decide('shop')).toContain('cannot determine your Kubernetes user');
  await decide(`shop --deployer ${ci}`);
  expect(await decide(`shop --deployer ${tenant} --allow shop:tenant=impersonation`)).toContain(
    'shop:tenant, and whoever impersonates it,',
  );
  const entries = chain.policies().flatMap(({ spec }) => deployersOf(spec));
  expect(entries.map(({ users, credentials }) => [users, credentials])).toEqual([
    [[ci], ['token']],
    [[tenant], undefined],
  ]);
  expect((await propose(`shop --deployer ${ci} --deployer ${tenant}`)).err).toContain('nothing to do');
  for (const user of ['', 'dev-*', 'system:serviceaccount:ci'])
    expect((await propose(`shop --deployer=${user}`)).err).toContain('is not the exact name of a single user');
});

test.each([
  ['shop,bank', 'separated by spaces'],
  ['prod-*', 'To match a pattern, write a policy'],
  ['configuration', 'is reserved'],
  ['kube-system', 'cannot govern kube-system'],
  ['nodes', 'cannot govern nodes'],
  ['shop --mode audit', 'enforce, warn'],
  ['shop --cover rbca', 'not a known way into a namespace'],
  ['shop --exempt keda:operator', 'need access to the cluster'],
  ['shop --cluster-name prdo', 'The chain has the clusters prod'],
])('propose govern %s is refused', async (line, problem) => {
  const { propose } = begin({}, ({ clusters }) => ({ clusters: [{ ...clusters[0], chainNamespace: 'nodes' }] }));
  expect(await propose(line)).toMatchObject({ code: 1, out: '', err: expect.stringContaining(problem) });
});

test('a chain with a single voter is refused', async () => {
  const single = begin({ orgs: ['alpha'] }, ({ orgs }) => ({
    orgs: orgs.map((org) => ({ ...org, members: org.members.slice(0, 1) })),
  }));
  expect((await single.propose('shop')).err).toContain('only one voter');
});

test('propose ungovern deletes only the policy of the namespace, and refuses one that is not governed', async () => {
  const { world, chain, decide } = begin();
  await decide('shop bank');
  const ungovern = (...words: readonly string[]) =>
    world.run(
      'propose',
      'ungovern',
      ...words,
      '--yes',
      '-o=jsonpath={.proposal}',
      '--key',
      keyFile(world, 'ann of alpha'),
    );
  expect((await ungovern('mail')).err).toContain('no policy governs the namespace mail');
  expect(await ungovern('shop', '--dry-run')).toMatchObject({ code: 0 });
  const { out, err } = await ungovern('shop');
  expect(out).toBe('2');
  expect(err).not.toContain('stays in force');
  for (const org of ['alpha', 'beta', 'gamma']) chain.vote(org, Number(out));
  chain.advance(1_000).block();
  expect(chain.policies().map(({ name }) => name)).toEqual(['bank', 'cluster-wide']);
});
