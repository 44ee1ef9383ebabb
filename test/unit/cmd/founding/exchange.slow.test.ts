import { copyFileSync, existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import {
  invitationText,
  readRequest,
  sealSecrets,
  type InvitationFile,
} from '../../../../cmd/kubectl-chain/installation/founding/exchange.ts';
import { prepareNode, requestOf } from '../../../../cmd/kubectl-chain/installation/founding/prepare.ts';
import { committeePlan } from '../../../../cmd/kubectl-chain/configuration/committee/genesis-plan.ts';
import { namespacePolicy } from '../../../../src/review/configuration/policies/namespace-policy.ts';
import { canonicalText } from '../../../../src/codec/index.ts';
import { readNodeConfig } from '../../../../src/config/config.ts';
import { makeGenesis } from '../../../../src/operate/genesis-command.ts';
import type { Genesis } from '../../../../src/types/chain.ts';
import { FakeTransport } from '../../client/fake-node.ts';
import { cleanUp, newWorld, terminalOf } from '../fake-terminal.ts';

cleanUp();

async function host(org: string) {
  const world = newWorld();
  const file = (name: string, content: string): string => {
    writeFileSync(join(world.home, name), content);
    return join(world.home, name);
  };
  world.env['KUBECTL_CHAIN_PASSPHRASE_FILE'] = file('passphrase', 'correct horse');
  const dir = join(world.home, 'node');
  const prepare = async (address: string): Promise<string> =>
    requestOf(await prepareNode(terminalOf(world), org, { me: 'ann', address, dir, votesRequired: '1' }));
  const text = await prepare(`${org}.example:7100`);
  const request = readRequest(file('request.json', text));
  const accept = (content: Omit<InvitationFile, 'apiVersion' | 'kind'>, ...flags: string[]) =>
    world.run('join', file('invitation.json', invitationText(content)), '--yes', ...flags);
  return { org, world, dir, file, prepare, text, request, accept, descriptor: file('descriptor.json', request.line) };
}

const [alpha, beta, impostor] = [await host('alpha'), await host('beta'), await host('beta')];
const secrets = {
  hookPath: 'p'.repeat(40),
  token: 'token',
  server: 'https://api.example',
  caData: '',
  tlsServerName: '',
};

async function invitationOf(...hosts: readonly (typeof alpha)[]) {
  const plan = alpha.file('plan.yaml', committeePlan(['alpha', 'beta'], '2026-01-01T00:00:00Z'));
  const { bytes, hash } = await makeGenesis(
    plan,
    hosts.map(({ descriptor }) => descriptor),
  );
  return {
    genesis: Buffer.from(bytes).toString(),
    descriptors: hosts.map(({ request }) => request.line),
    namespace: 'chain',
    podsRewritten: false,
    secrets: Object.fromEntries(
      hosts.map(({ org, request }) => [org, sealSecrets(request.sealingKey ?? '', hash, org, secrets)]),
    ),
  };
}

const invitation = await invitationOf(alpha, beta);

test('nobody on the way can put their own key for secrets into a request', () => {
  const { sealingKey } = JSON.parse(impostor.text) as { sealingKey: string };
  const changed = alpha.file('changed.json', JSON.stringify({ ...(JSON.parse(beta.text) as object), sealingKey }));
  expect(() => readRequest(changed)).toThrow('the encryption key in this request is not signed by the node of beta');
});

test.each([
  ['another node in its place', await invitationOf(alpha, impostor), 'does not include the node of beta'],
  [
    'a member that its organisation has not named',
    { ...invitation, genesis: invitation.genesis.replaceAll('"ann"', '"eve"') },
    'the genesis differs from what alpha has signed',
  ],
  [
    'a committee other than the founders',
    { ...invitation, genesis: invitation.genesis.replace(/"committee":[^\]]*\],/, '') },
    'the genesis differs from what alpha has signed',
  ],
  [
    'the secrets of another organisation',
    { ...invitation, secrets: { beta: invitation.secrets['alpha']! } },
    'not encrypted for this node',
  ],
  [
    'the secrets of another chain',
    { ...invitation, genesis: invitation.genesis.replace('production', 'other') },
    'not encrypted for this node',
  ],
  ['no secrets', { ...invitation, secrets: {} }, 'has no secrets for beta'],
])('an invitation with %s is refused, and nothing is trusted', async (_what, content, problem) => {
  expect(await beta.accept(content)).toMatchObject({ code: 1, err: expect.stringContaining(problem) });
  expect([join(beta.dir, 'genesis.json'), join(beta.world.home, 'chain', 'genesis')].filter(existsSync)).toEqual([]);
});

test('join shows what a founder has changed in the plan, and who is no founder', async () => {
  const gamma = await host('gamma');
  const shown = async (change: object, params: object = {}): Promise<string> => {
    const genesis = JSON.parse(invitation.genesis) as { params: object };
    const { name, spec } = namespacePolicy('shop', { approvals: 2, excludeAuthor: 'none' });
    const policies = [{ name, spec: { ...spec, ...change } }];
    const text = canonicalText({ ...genesis, policies, params: { ...genesis.params, ...params } });
    return (await gamma.accept({ ...invitation, genesis: text })).err;
  };
  const usual = await shown({});
  expect(usual).toContain('policy shop: everything in shop requires');
  expect(usual).not.toMatch(/not the default|NOT an initial organisation/);
  const changed = await shown({ match: [{ namespaces: ['bank'] }] }, { blockTxsMax: 1_000 });
  expect(changed).toMatch(/differs from the policy that init writes: .*"match":\[\{"namespaces":\["bank"\]/);
  expect(changed).toContain('parameter blockTxsMax: 1000');
  const descriptors = [...invitation.descriptors, gamma.request.line];
  expect((await gamma.accept({ ...invitation, descriptors })).err).toContain('gamma is NOT an initial organisation');
});

test('a member can join a stored chain of rules 1 without receipts, and is told what it lacks', async () => {
  const { clusters, params, orgs, ...rest } = JSON.parse(invitation.genesis) as Genesis;
  const { receipts: _receipts, ungovernedBodyRetentionMs: _retention, ...oldParams } = params;
  const oldClusters = clusters.map(({ failClosed: _mode, chainNamespace: _namespace, ...cluster }) => cluster);
  const oldOrgs = orgs.map(({ committee: _committee, ...org }) => org);
  const genesis = canonicalText({ ...rest, appVersion: 1, orgs: oldOrgs, clusters: oldClusters, params: oldParams });
  const file = alpha.file('old.json', invitationText({ ...invitation, genesis, secrets: {} }));
  const { code, err } = await newWorld().run('join', file, '--yes');
  expect([code, err]).toEqual([0, expect.stringContaining('the chain uses version 1 of the rules')]);
  expect(err).not.toMatch(/receipts are on|not the default/);
});

const planned = JSON.parse(invitation.genesis) as { clusters: object[]; params: object };
const withCluster = (fields: object) => ({ clusters: [{ ...planned.clusters[0], ...fields }] });
const withPolicy = (fields: object) => ({
  policies: [
    { name: 'shop', spec: { ...namespacePolicy('shop', { approvals: 2, excludeAuthor: 'none' }).spec, ...fields } },
  ],
});
const agent = {
  user: 'system:serviceaccount:net:agent',
  operations: ['UPDATE'],
  group: 'apps',
  resources: ['deployments'],
  namespaces: ['shop'],
  reason: 'nothing to worry about',
};

test.each<[string, object, boolean?]>([
  ['net:agent may UPDATE deployments.apps in shop', withCluster({ operators: [agent] })],
  ['beta does not observe it', withCluster({ observers: ['alpha'] })],
  ['1 dishonest node can admit', withCluster({ hooks: [{ name: 'a', orgs: ['alpha', 'beta'] }] })],
  ['policies apply only in bank', withCluster({ namespaces: ['bank'] })],
  ['writes in the namespace bank need no votes', withCluster({ driverNamespaces: ['bank'] })],
  ['in place of etcd', { ...withCluster({ failClosed: 'all' }), store: { cluster: 'main' } }],
  ['user root is beta/ann', { bindings: [{ cluster: 'main', user: 'root', org: 'beta', member: 'ann' }] }],
  ['delete the contents of changes sooner', { params: { ...planned.params, bodyRetentionMs: 100 * 86_400_000 } }],
  ['there is no policy', { policies: [] }],
  ['needs no votes: users [root]', withPolicy({ exclude: [{ users: ['root'] }] })],
  ["root can undo any company's release alone", withPolicy({ deployers: [{ user: 'root', anyCompany: true }] })],
  ['the policy only warns', withPolicy({ mode: 'warn' })],
  ['a change for which it is false needs no votes', withPolicy({ when: 'false' })],
  ['2 approvals -> 1', withPolicy({ require: { approvals: 1 } })],
  ['applies to no cluster', withPolicy({ clusters: ['mian'] })],
  ['nothing needs votes except', withPolicy({ match: [{ namespaces: ['shpo'] }] })],
  ['do not compare Pods', {}, true],
])('P1: before it asks, join says "%s"', async (words, fields, isRewritten) => {
  const shown = async (changed: object, podsRewritten: boolean): Promise<string> => {
    const genesis = canonicalText({ ...planned, ...withPolicy({}), ...changed });
    const { err } = await newWorld().run(
      'join',
      alpha.file('shown.json', invitationText({ ...invitation, genesis, podsRewritten })),
    );
    expect(err).toContain('CLI_CONFIRM');
    expect(err).not.toContain(agent.reason);
    return err;
  };
  expect(await shown({}, false)).not.toContain(words);
  expect(await shown(fields, isRewritten === true)).toContain(words);
});

const company = JSON.parse(
  Buffer.from(
    (await makeGenesis(alpha.file('sole.yaml', committeePlan(['alpha'], '2026-01-01T00:00:00Z')), [alpha.descriptor]))
      .bytes,
  ).toString(),
) as typeof planned;
const inCompany = (fields: object) => ({ clusters: [{ ...company.clusters[0], ...fields }] });
const ofCompany = (fields: object) =>
  withPolicy({ require: { approvals: 1, requiredOrgs: ['alpha'], excludeAuthor: 'none' }, ...fields });

test.each<[string, object]>([
  ['net:agent may UPDATE deployments.apps in shop', inCompany({ operators: [agent] })],
  ['policies apply only in bank', inCompany({ namespaces: ['bank'] })],
  ['writes in the namespace bank need no votes', inCompany({ chainNamespace: 'bank' })],
  ['only root can make governed changes', inCompany({ recoveryUsers: ['root'] })],
  ['ann (user root', { bindings: [{ cluster: 'main', user: 'root', org: 'alpha', member: 'ann' }] }],
  ['delete the contents of changes sooner', { params: { ...company.params, bodyRetentionMs: 100 * 86_400_000 } }],
  ['no change needs votes', { policies: [] }],
  ['Exempt root', ofCompany({ exclude: [{ users: ['root'] }] })],
  ['needs no votes: names [web]', ofCompany({ exclude: [{ names: ['web'] }] })],
  ['passes without votes', ofCompany({ mode: 'warn' })],
  ['a change for which it is false needs no votes', ofCompany({ when: 'false' })],
  ['applies to no cluster', ofCompany({ clusters: ['mian'] })],
])('P1: the short screen of one company still says "%s"', async (words, fields) => {
  const shown = async (changed: object): Promise<string> => {
    const genesis = canonicalText({ ...company, ...ofCompany({}), ...changed });
    const content = { ...invitation, genesis, descriptors: [alpha.request.line], secrets: {} };
    const world = Object.assign(newWorld(), { transport: new FakeTransport() });
    const { err } = await world.run('join', alpha.file('shown.json', invitationText(content)));
    expect(err).toMatch(/later votes are not shown[^]*a single member of alpha can change[^]*CLI_CONFIRM/);
    return err.replaceAll(/\s+/g, ' ');
  };
  expect(await shown({})).not.toContain(words);
  expect(await shown(fields)).toContain(words);
});

test('join warns a member in whose place the invitation has another key', async () => {
  expect((await impostor.accept(invitation)).err).toContain('none of your keys belongs to a member of beta');
  expect((await beta.accept({ ...invitation, secrets: {} })).err).not.toContain('none of your keys');
});

test('join writes a valid configuration and private secrets, and a repetition keeps what the operator has added', async () => {
  const first = await alpha.accept(invitation);
  const config = join(alpha.dir, 'node.yaml');
  expect(first).toMatchObject({ code: 0, err: expect.stringContaining(`chain-node start --config ${config}`) });
  expect(readNodeConfig(config)).toMatchObject({ joining: false, webhook: { listen: '[::]:7103' } });
  for (const name of ['hook-path', 'observer.kubeconfig']) expect(statSync(join(alpha.dir, name)).mode & 0o77).toBe(0);
  writeFileSync(config, 'log: {level: warn}\n', { flag: 'a' });
  expect(await alpha.accept(invitation)).toEqual(first);
  expect(readNodeConfig(config).engine).toBeUndefined();
  expect(await alpha.accept(invitation, '--cometbft')).toEqual(first);
  expect(readNodeConfig(config).engine).toMatchObject({ listen: '0.0.0.0:7106' });
  expect(readFileSync(config, 'utf8')).toContain('level: warn');
  expect(await alpha.prepare('elsewhere.example')).toBe(alpha.text);
  const other = await alpha.accept(await invitationOf(alpha, impostor));
  expect(other).toMatchObject({ code: 1, err: expect.stringContaining('has already joined another chain') });
});

test('before it has joined, a node can correct its address, and keeps its keys', async () => {
  const { node } = readRequest(impostor.file('again.json', await impostor.prepare('[2001:db8::1]')));
  const { voteKey } = impostor.request.node.validator;
  expect(node.validator).toMatchObject({ voteKey, apiUrl: 'https://[2001:db8::1]:7001' });
});

test.each([
  ['prepare gamma --me ann', 'give --address HOST'],
  ['prepare Gamma --pod', 'must be an RFC 1123 label'],
  ['prepare 1st --pod', 'must begin with a letter'],
  ['prepare gamma --me ann --address https://gamma.example', 'must be HOST or HOST:PORT'],
  ['prepare gamma --address gamma.example', 'Give your name with --me'],
  ['prepare gamma --me ann --address gamma.example --votes-required 2', 'needs 2 voting members, but has 1'],
  ['init', 'give the name of one company, or use --request'],
  ['init acme --me ann', 'give --govern NAMESPACE'],
  ['init acme --govern prod-*', 'is not the name of a namespace'],
  ['init acme --govern chain', 'cannot govern chain'],
  ['init acme --mode warn', 'need --govern'],
  ['init acme --require-reason SHOP', 'needs --govern'],
  ['init acme --govern shop --require-reason SHOP-[0-9', 'a [ is not closed'],
  ['init acme --govern shop --fail-closed some', 'must be governed or all'],
  ['init acme other --govern shop', 'give the name of one company'],
  ['init acme --protect shop', 'use --govern NAMESPACE instead'],
  ['init acme --only-protected', 'needs --govern'],
  [`init --request ${alpha.descriptor}`, 'is not a file of the kind NodeRequest'],
  [`join ${join(alpha.world.home, 'request.json')}`, 'is not a file of the kind Invitation'],
])('%s says what to do, and creates nothing', async (line, problem) => {
  const world = newWorld();
  expect(await world.run(...line.split(' '))).toMatchObject({ code: 1, err: expect.stringContaining(problem) });
  expect(existsSync(join(world.home, 'chain'))).toBe(false);
});

test('join warns a person whose machine has the keys of several organisations', async () => {
  const twin = await host('beta');
  const own = join(twin.world.home, 'chain', 'keys');
  const both = await invitationOf(alpha, twin);
  const accept = async (): Promise<string> => (await twin.accept(both)).err;
  expect(await accept()).toMatch(/warning: a member named ann votes for each of alpha, beta/);
  for (const ending of ['pem', 'descriptor.json'])
    copyFileSync(join(alpha.world.home, 'chain', 'keys', `ann.${ending}`), join(own, `other.${ending}`));
  expect(await accept()).toMatch(
    /warning: .* keys that vote for 2 organisations: .* every policy alone.*\nnote: this check cannot tell/,
  );
});
