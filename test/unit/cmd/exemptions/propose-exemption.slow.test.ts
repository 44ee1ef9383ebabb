import { beforeEach, expect, test } from 'vitest';
import { clusterKey } from '../../../../src/execution/state-keys.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { exemptionHint } from '../../../../webhook/refusal/exemption-hint.ts';
import { attributesOf, changeOf, CLUSTER, type TestChain } from '../../state-machine/test-chain.ts';
import { FakeTransport } from '../../client/fake-node.ts';
import { decide } from '../../modules/committee/set-changes.ts';
import { keys, newChain } from '../chain-fixtures.ts';
import { stored } from '../config/config-samples.ts';
import { cleanUp, keyFile, newWorld, pin, type World } from '../fake-terminal.ts';

cleanUp();
const account = (name: string): string => `system:serviceaccount:ops:${name}`;
const BOT = account('bot');
const SCALE = { subresource: 'scale', paths: ['/spec/replicas'] };
const SECRET = { group: '', resource: 'secrets', name: 'db', secretType: 'Opaque', paths: ['/data/password'] };
const CREATE = { operation: 'CREATE', paths: [''], pathsTruncated: true } as const;
const policy = (name: string, selector: object) => ({
  name,
  spec: { clusters: ['*'], match: [selector], require: { approvals: 2 } },
});

let world: World;
let chain: TestChain;
let requests = 0;

function begin(appVersion = APP_VERSION_NEWEST): void {
  const policies = [
    policy('production', { namespaces: ['prod-*'] }),
    policy('secrets', { resources: [{ group: '', resource: 'secrets' }] }),
    policy('staging', { namespaces: ['stage-*'] }),
  ];
  const made = newChain({ appVersion, policies: policies as never });
  ({ chain } = made);
  world = newWorld();
  world.transport = new FakeTransport().add('https://a.example', made.node);
  world.nowMs = () => chain.nowMs;
  pin(world, chain, ['https://a.example']);
}
beforeEach(() => begin());

/** A ServiceAccount writes with its token, which exemptions ask for. */
function write({ user = BOT, ...attributes }: Partial<ChangeAttributes>, content = String(++requests)) {
  const hasToken = user.startsWith('system:serviceaccount:');
  const change = changeOf(content, { user, ...(hasToken && { credential: 'token' }), ...attributes });
  return chain.review({ ...change, keyId: keys.keyId });
}
const decision = (attributes: Partial<ChangeAttributes>): string => write(attributes).result.decision;
const run = (line: string) =>
  world.run('propose', ...line.split(' '), '--yes', '--key', keyFile(world, 'bob of alpha'));

async function exempt(line: string): Promise<string> {
  const { code, out, err } = await run(`exemption ${line} -o=jsonpath={.proposal}`);
  expect(code, err).toBe(0);
  for (const org of ['alpha', 'beta', 'gamma']) chain.vote(org, Number(out));
  expect(chain.state(Number(out))).toBe('EXECUTED');
  return err;
}

test.each<[string, Partial<ChangeAttributes>, Partial<ChangeAttributes>, Partial<ChangeAttributes>]>([
  ['a scale', SCALE, { name: 'other' }, { subresource: '' }],
  ['a Secret under two policies', SECRET, { paths: ['/data/user'] }, { name: 'other' }],
  ['a new Secret', { ...SECRET, ...CREATE }, { ...SECRET, operation: 'UPDATE', pathsTruncated: false }, { secretType: 'kubernetes.io/service-account-token' }],
  ['an annotation', { paths: ['/metadata/annotations/at'] }, {}, { paths: ['/metadata/annotations/at', '/spec/paused'] }],
  ['a status with metadata', { subresource: 'status', paths: ['/metadata/labels/a', '/status/b'] }, {}, { subresource: '', paths: ['/spec/paused'] }],
  ['a generated name', { ...CREATE, name: 'backup-x7k2p', generatedName: true }, { name: 'backup-b4x9z' }, { name: 'web' }],
  ['a generated Pod', { ...CREATE, group: '', resource: 'pods', name: 'run-x7k2p', generatedName: true }, { name: 'run-b4x9z' }, { name: 'web-0' }],
  ['a neighbour of Velero', { ...SECRET, user: 'system:serviceaccount:velero:reporter' }, {}, { ...CREATE, name: 'other' }],
  ['an owned Pod', { ...CREATE, group: '', resource: 'pods', owner: 'Db.a.example' }, { operation: 'DELETE' }, { owner: 'Db.b.example' }],
])('the exemption for %s covers its repetition, and nothing beside it', async (_what, first, again, beyond) => {
  write({ name: 'unrelated' });
  await exempt(`record/${write(first).leaf}`);
  for (const same of [{}, again]) expect(decision({ ...first, ...same })).toBe('ADMITTED');
  for (const other of [beyond, { user: account('other') }, { namespace: 'prod-db' }]) expect(decision({ ...first, ...other })).toBe('REFUSED');
  expect(decision({ name: 'unrelated' })).toBe('REFUSED');
  expect(chain.policies().find(({ name }) => name === 'staging')?.spec.exclude).toEqual([]);
}); // prettier-ignore

test("it closes the account's refusals and keeps other approvals, unlike another edit of the policy", async () => {
  const release = (name: string) => write({ user: 'ann@alpha', name }, name).result;
  for (const name of ['one', 'two']) {
    const id = release(name).proposal ?? 0;
    chain.held(id);
    for (const org of ['beta', 'gamma']) chain.vote(org, id);
  }
  const ids = [SCALE, { ...SCALE, user: account('other') }, { ...SCALE, namespace: 'stage-web' }].map(
    (one) => write(one).result.proposal ?? 0,
  );
  await exempt(`proposal/${ids[0]}`);
  expect(ids.map((id) => chain.proposal(id).state)).toEqual(['SUPERSEDED', 'OPEN', 'OPEN']);
  expect(release('one').decision).toBe('ADMITTED');
  const { name, spec, digest } = chain.policies()[0]!;
  decide(chain, [{ type: 'policy-put', name, spec: { ...spec, require: { approvals: 3 } }, replaces: digest }]);
  expect(release('two').decision).toBe('REFUSED');
});

test('a removal with a delay leaves the exemption in force that long after its approval, and needs rules 11', () => {
  const entry = { users: [BOT] };
  const change = { type: 'exemption-put', policy: 'production', added: [], removed: [entry], delayMs: 60_000 } as const;
  const grant = { type: 'exemption-put', policy: 'production', added: [entry], removed: [] } as const;
  decide(chain, [grant]);
  decide(chain, [change]);
  chain.advance(50_000);
  expect(decision(SCALE)).toBe('ADMITTED');
  chain.advance(20_000).block();
  expect(decision(SCALE)).toBe('REFUSED');

  begin(SINCE_VERSION.delayedExemptions - 1);
  decide(chain, [grant]);
  expect(chain.configure('alpha', [change])).not.toBe('DONE OK');
  expect(chain.configure('alpha', [{ ...grant, added: [], removed: [entry] }])).toBe('DONE OK');
});

test('a removal with a delay takes its users out of the entries as they are by then', () => {
  const put = (added: object[], removed: object[]) =>
    ({ type: 'exemption-put', policy: 'production', added, removed }) as const;
  const before = chain.policies()[0]?.spec.exclude ?? [];
  const shared = { users: [BOT, 'second', 'third'] };
  decide(chain, [put([shared], [])]);
  decide(chain, [{ ...put([{ users: ['second', 'third'] }], [shared]), delayMs: 60_000 }]);
  decide(chain, [put([{ users: [BOT, 'third'] }], [shared])]);
  chain.advance(70_000).block();
  expect(chain.policies()[0]?.spec.exclude).toEqual([...before, { users: ['third'] }]);
});

test.each([
  ['only adds', [{ users: ['other'] }], []],
  ['adds a user', [{ users: ['other'] }], [{ users: [BOT, 'second'], namespaces: ['prod-web'] }]],
  ['widens an entry', [{ users: ['second'] }], [{ users: [BOT, 'second'], namespaces: ['prod-web'] }]],
])('a change with a delay is refused if it %s', (_what, added, removed) => {
  const change = { type: 'exemption-put', policy: 'production' } as const;
  decide(chain, [{ ...change, added: [{ users: [BOT, 'second'], namespaces: ['prod-web'] }], removed: [] }]);
  expect(chain.configure('alpha', [{ ...change, added, removed, delayMs: 60_000 }])).not.toBe('DONE OK');
});

test('nothing is proposed twice, and the printed policy can be proposed again', async () => {
  const flags = '--serviceaccount=ops:keda -n=prod-web';
  await exempt(flags);
  expect((await run(`exemption ${flags}`)).err).toContain('are already exempt');
  await run(`exemption ${flags} --remove`);
  expect((await run(`exemption ${flags} --remove`)).err).toContain('proposal/2 already proposes this change');
  world.stdin = (await world.run('policies', 'production', '-o=yaml')).out;
  expect((await run('policy -f=-')).err).toContain('already has this configuration');
});

test('--remove takes only what it names, from policies and from the record of the cluster', async () => {
  const operators = () => stored<ClusterRecord>(chain, clusterKey(CLUSTER)).operators;
  await exempt('--serviceaccount=ops:bot -n=prod-web,prod-db --resource=deploy/scale,sts/scale --without-quorum');
  await exempt('--serviceaccount=ops:bot -n=prod-web --resource=deployments.apps/scale --remove');
  const writes = [SCALE, { ...SCALE, namespace: 'prod-db' }, { ...SCALE, resource: 'statefulsets' }];
  expect(writes.map(decision)).toEqual(['REFUSED', 'ADMITTED', 'ADMITTED']);
  expect(operators()).toMatchObject([{ namespaces: ['prod-db'] }, { resources: ['statefulsets/scale'] }]);
  await exempt('--serviceaccount=ops:bot --remove');
  expect(writes.map(decision)).toEqual(['REFUSED', 'REFUSED', 'REFUSED']);
  expect(operators()).toBeUndefined();
});

test('an exemption for evictions covers the deletion that they amount to', async () => {
  await exempt('--serviceaccount=ops:bot -n=prod-web --resource=pods/eviction');
  const pod = { ...CREATE, group: '', resource: 'pods' };
  expect([{ ...pod, subresource: 'eviction' }, pod].map(decision)).toEqual(['ADMITTED', 'REFUSED']);
});

test('the chain takes only entries that name users, and removes only what is there', () => {
  const put = (change: object) =>
    chain.configure('alpha', [{ type: 'exemption-put', policy: 'production', added: [], removed: [], ...change }]);
  expect(put({ added: [{ names: ['web'] }] })).toContain('GOVERNANCE_POLICY_FIELD_MISSING');
  expect(put({ removed: [{ users: [BOT] }] })).toContain('GOVERNANCE_CONFIG_INVALID');
  expect(put({ policy: 'gone' })).toContain('GOVERNANCE_CONFIG_INVALID');
});

test.each([
  ['-n=prod-web', 'name a refused request'],
  ['keda', 'does not name a refused request'],
  ['--serviceaccount=keda', 'write NAMESPACE:NAME'],
  ['--actor=bot* --resource=pods', 'would be read as a pattern'],
  ['--serviceaccount=ops:bot -n=prod-web', 'found no writes to exempt for ops:bot'],
  ['--serviceaccount=ops:keda -n=dev', 'no policy requires votes'],
  ['--serviceaccount=ops:keda --policy=producton', 'did you mean production?'],
  ['--serviceaccount=ops:bot --profile=kedda', 'must be one of keda'],
  ['--serviceaccount=ops:bot --resource=deploymnts', 'deploymnts'],
  [
    '--serviceaccount=ops:bot --resource=deploy/scale --operation=delete',
    'does not support DELETE on deployments/scale',
  ],
  ['--serviceaccount=ops:bot --resource=mutatingwebhookconfigurations', 'the gate cannot see who writes it'],
  ['--serviceaccount=ops:bot --name=web', 'need --resource'],
  ['--serviceaccount=ops:bot --remove', 'has no such exemption'],
  ['--serviceaccount=ops:reloader -n=prod-web --without-quorum', 'cannot cover'],
])('%s is refused', async (line, words) => {
  expect((await run(`exemption ${line}`)).err).toContain(words);
  expect(chain.app.liveProposals()).toEqual([]);
});

test.each([
  [{ user: 'ann@alpha' }, 'is not a ServiceAccount'],
  [{ user: account('argocd-application-controller') }, 'looks like a deployer'],
  [{ paths: ['/spec/template/spec/containers/[name=web]/image'] }, 'looks like a deployer'],
  [{ name: '*' }, 'would be read as a pattern'],
])('a refusal with %j gives no exemption', async (attributes, words) => {
  const { out, err } = await run(`exemption record/${write(attributes).leaf}`);
  expect([out, err]).toEqual(['', expect.stringContaining(words)]);
});

test('a refusal offers the command only to a controller, and for its own account', () => {
  const proposal = chain.proposal(write(SCALE).result.proposal ?? 0);
  const hint = (user: string): string => exemptionHint(attributesOf({ user }), proposal, null).join();
  expect(hint(BOT)).toMatch(/propose exemption proposal\/1$/);
  expect(hint(account('keda'))).toMatch(/propose exemption proposal\/1 --serviceaccount ops:keda$/);
  expect(hint(account('kustomize-controller'))).toMatch(/^To get a whole release approved/);
  expect(hint('ann@alpha')).toBe('');
});

const POD = { group: '', resource: 'pods' };
const BINDING = { ...POD, ...CREATE, user: 'cloud', subresource: 'binding' };

test.each(['--refused', '-n prod-* --resource pods/binding', '-n prod-* --resource bindings'])(
  'an exemption with %s admits a Binding, and no other change of a Pod',
  async (flags) => {
    write(BINDING);
    expect(await exempt(`--actor cloud ${flags}`)).toContain('propose cluster --scheduler cloud');
    expect(decision({ ...BINDING, name: 'other' })).toBe('ADMITTED');
    expect(decision({ ...POD, user: 'cloud', paths: ['/spec/containers/0/image'] })).toBe('REFUSED');
  },
);

test('a refused Binding names the remedy for a scheduler', () => {
  expect(exemptionHint(attributesOf(BINDING), null, 1).join()).toContain('propose cluster --scheduler cloud');
});

const ROLE_BINDING = { group: 'rbac.authorization.k8s.io', resource: 'rolebindings' };

test.each<[string, Partial<ChangeAttributes>, Partial<ChangeAttributes>]>([
  ['an annotation', { paths: ['/metadata/annotations/endpoints'] }, { paths: ['/spec/paused'] }],
  ["the deletion of a leaver's RoleBinding", { ...ROLE_BINDING, operation: 'DELETE' }, CREATE],
  ['the deletion of a Pod at the deadline of a drain', { ...POD, operation: 'DELETE' }, CREATE],
])('--refused covers %s for the next object too, and no release', async (_what, first, beyond) => {
  const image = { paths: ['/spec/template/spec/containers/0/image'] };
  for (const one of [first, { ...first, name: 'second' }, image]) write(one);
  await exempt('--serviceaccount ops:bot --refused');
  expect((await run('exemption --serviceaccount ops:bot --refused')).err).toContain('no recent refusal');
  expect([{ ...first, name: 'third' }, { ...first, ...beyond }, image].map(decision)).toEqual([
    'ADMITTED',
    'REFUSED',
    'REFUSED',
  ]);
});

test('P1 --refused leaves out what somebody sent without the token of the account', async () => {
  chain.review({ ...changeOf('impersonated', { user: BOT, ...SECRET }), keyId: keys.keyId });
  expect((await run('exemption --serviceaccount ops:bot --refused')).err).toContain('no recent refusal');
});
