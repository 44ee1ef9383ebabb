import { beforeEach, describe, expect, test } from 'vitest';
import type { StatusJson } from '../../../../cmd/kubectl-chain/installation/status/status-json.ts';
import type { ValidatorId } from '../../../../src/types/brand.ts';
import { APP_VERSION_NEWEST, upgradeMark } from '../../../../src/ledger/index.ts';
import { FakeNode, FakeTransport } from '../../client/fake-node.ts';
import { genesisOf, ORGS, sha256, TestChain } from '../../state-machine/test-chain.ts';
import { cleanUp, keyFile, newWorld, pin, type World } from '../fake-terminal.ts';
import { attested, newChain, updateRequest } from '../chain-fixtures.ts';

cleanUp();

let world: World;
let chain: TestChain;
let nodes: readonly FakeNode[];
const endpointOf = (org: string): string => `https://${org}.example`;

beforeEach(() => {
  world = newWorld();
  // An upgrade needs older rules to start from.
  serve(newChain({ appVersion: 1 }).chain);
});

function serve(served: TestChain): void {
  chain = served;
  nodes = ORGS.map((org) => new FakeNode(chain, org));
  const transport = new FakeTransport();
  for (const node of nodes) transport.add(endpointOf(node.org), node);
  world.transport = transport;
  world.nowMs = () => chain.nowMs;
  pin(world, chain, ORGS.map(endpointOf));
}

const ask = (...words: string[]) => world.run('propose', ...words, '--yes', '--key', keyFile(world, 'bob of alpha'));
const policy = (mode: string): string => `apiVersion: kubectl-chain.dev/v1alpha1
kind: ChangePolicy
metadata: {name: development}
spec:
  clusters: ["*"]
  match: [{resources: [{group: apps, resource: deployments}], namespaces: [dev]}]
  require: {approvals: 2}
  mode: ${mode}
`;
const approve = (): void => {
  const id = chain.app.liveProposals().at(-1)?.id ?? 0;
  for (const org of ORGS) if (chain.proposal(id).state === 'OPEN') chain.vote(org, id);
};

describe('P9: propose upgrade', () => {
  test('names those who get power by a role that had no effect before, and so does the vote', async () => {
    const genesis = genesisOf({ appVersion: 3 });
    const orgs = genesis.orgs.map((org) => ({
      ...org,
      members: org.members.map((one) => (one.name === 'eve' ? { ...one, roles: ['operator' as const] } : one)),
    }));
    serve(new TestChain({ ...genesis, orgs }).ready());
    const note =
      /With the role operator, alpha\/eve, beta\/eve, delta\/eve and gamma\/eve may then stop approved changes/;
    expect((await ask('upgrade')).err).toMatch(note);
    const key = keyFile(world, 'ann of gamma');
    expect((await world.run('vote', '1', '--approve', '--dry-run', '--key', key)).err).toMatch(note);
  });

  test.each([
    [1, true],
    [10, true],
    [11, false],
  ])('tells the voters on version %i about skipped releases: %s', async (appVersion, isTold) => {
    serve(newChain({ appVersion }).chain);
    expect((await ask('upgrade')).out).toBe('proposal/1 proposed\n');
    const key = keyFile(world, 'ann of gamma');
    const { err } = await world.run('vote', '1', '--approve', '--dry-run', '--key', key);
    expect(/changelog[^]*--deployer USER[^]*kubectl chain install/.test(err)).toBe(isTold);
    expect(err).toContain('version 12 adds');
  });

  test('proposes the named version, after which the other commands work', async () => {
    world.stdin = policy('warn');
    expect((await ask('policy', '-f', '-')).err).toContain('propose upgrade');
    const { code, out, err } = await ask('upgrade', '--to', '11');
    expect({ code, out }).toEqual({ code: 0, out: 'proposal/1 proposed\n' });
    expect(err).toContain('upgrade to version 11 of the chain rules');
    approve();
    expect(chain.app.info().appVersion).toBe(11);
    expect((await ask('policy', '-f', '-')).code).toBe(0);
    approve();
    expect((await ask('policy', '-f', '-')).err).toContain('CLI_NOTHING');
    for (const namespace of ['dev', 'test'])
      chain.review(attested(updateRequest('v1', 'v2', 'ci', namespace), 11).change);
    const warned = await world.run('audit', '--decision', 'warned', '--since', '168h');
    expect(warned.out).toMatch(/ dev .* WARNED /);
    expect(warned.out).not.toMatch(/ test /);
  });

  test.each([1, 2, 3, 4, 5, 7, 8, 9, 10, 11])(
    'takes version %i to the newest with one vote, and without receipts',
    async (appVersion) => {
      serve(new TestChain({ appVersion }).ready());
      const { err } = await ask('upgrade');
      expect(err).toContain(`from version ${appVersion} to version ${APP_VERSION_NEWEST}`);
      expect(err).not.toContain('receipts');
      expect((await world.run('proposals')).out).toContain(`upgrade to version ${APP_VERSION_NEWEST} `);
      approve();
      chain.block();
      const versions = new Set(chain.blocks.map(({ block }) => block.header.appVersion));
      expect([[...versions], chain.app.epoch()]).toEqual([[appVersion, APP_VERSION_NEWEST], null]);
      expect((await ask('upgrade')).err).toContain(`already uses version ${APP_VERSION_NEWEST} of the chain rules`);
    },
  );

  test.each(['params', 'policies', 'clusters', 'bindings', 'members', 'validators'])(
    'is not needed for the command %s',
    async (command) => expect(await world.run(command)).toMatchObject({ code: 0 }),
  );

  test('names a stored condition that does not compile, as status and policies do after it', async () => {
    const spec = { clusters: ['*'], match: [{}], when: "size(object.spec) == '2'", require: { approvals: 1 } };
    serve(new TestChain({ appVersion: 5, policies: [{ name: 'off', spec }] as never }).ready());
    const warning =
      /warning: the condition of policy off does not compile .*int and string.* as if it had no condition/;
    expect((await ask('upgrade')).err).toMatch(warning);
    approve();
    for (const { err } of [await world.run('status'), await world.run('policies', 'off')]) expect(err).toMatch(warning);
  });

  test('counts a version that was voted for too early, for voters and for the check of the nodes', async () => {
    chain.configure('alpha', [{ type: 'tombstone', body: upgradeMark(sha256, 12), replaces: null }]);
    const key = keyFile(world, 'ann of gamma');
    const { err } = await world.run('vote', '1', '--approve', '--dry-run', '--key', key);
    expect(err).toContain('version 12 comes into force without another vote');
    approve();
    nodes[3]!.appVersionNewest = 11;
    expect((await ask('upgrade', '--to', '11')).err).toContain('that every node supports version 12');
    nodes[3]!.appVersionNewest = APP_VERSION_NEWEST;
    expect((await ask('upgrade')).code).toBe(0);
    approve();
    expect(chain.app.info().appVersion).toBe(APP_VERSION_NEWEST);
  });

  test('sends nothing in a dry run, and asks for no confirmation', async () => {
    const height = chain.blocks.length;
    const { code, err } = await world.run('propose', 'upgrade', '--dry-run', '--key', keyFile(world, 'bob of alpha'));
    expect([code, err.includes('[y/N]'), chain.blocks.length]).toEqual([0, false, height]);
  });

  test('refuses a version that does not exist, is not served, or is not later', async () => {
    serve(new TestChain({ appVersion: 4 }).ready());
    for (const to of ['0', '10', '11.5', 'next', `${APP_VERSION_NEWEST + 1}`])
      expect(await ask('upgrade', `--to=${to}`)).toMatchObject({
        code: 1,
        err: expect.stringContaining('from 11 to'),
      });
    serve(new TestChain({ appVersion: 12 }).ready());
    for (const to of ['11', '12']) expect((await ask('upgrade', '--to', to)).err).toContain('already uses version 12');
  });

  test('checks the nodes for the version that it proposes', async () => {
    nodes[3]!.appVersionNewest = 11;
    expect((await ask('upgrade')).err).toContain(`${ORGS[3]} supports only version 11`);
    expect((await ask('upgrade', '--to', '11')).code).toBe(0);
  });

  test('names nodes that do not know them or do not answer, unless they are excluded by name', async () => {
    nodes[3]!.appVersionNewest = 1;
    const refused = await ask('upgrade');
    expect(refused.code).toBe(1);
    expect(refused.err).toContain(`${ORGS[3]} supports only version 1`);
    expect((await ask('upgrade', '--without', ORGS[0]!)).err).toContain(`${ORGS[3]} supports only version 1`);
    expect((await ask('upgrade', '--without', ORGS[3]!)).code).toBe(0);
  });

  test('ignores a node that claims support in the name of another organisation', async () => {
    nodes[0]!.appVersionNewest = 1;
    const transport = world.transport as FakeTransport;
    transport.add(endpointOf('delta'), new FakeNode(chain, ORGS[0]));
    expect((await ask('upgrade', '--without', 'delta')).err).toContain(`${ORGS[0]} supports only version 1`);
  });

  test('is not asked for any more after the vote', async () => {
    await ask('upgrade');
    approve();
    const { appVersion, warnings } = JSON.parse((await world.run('status', '-o', 'json')).out) as StatusJson;
    expect(appVersion).toBe(APP_VERSION_NEWEST);
    expect(warnings.join()).not.toContain('propose upgrade');
  });
});

describe('propose receipts', () => {
  const params = (spec: string): string =>
    `{apiVersion: kubectl-chain.dev/v1alpha1, kind: ChainParams, spec: {${spec}}}`;
  const NOTE = 'this turns receipts on, permanently';

  test('turns them on by a vote that says what changes for scripts', async () => {
    serve(new TestChain().ready());
    expect((await world.run('params')).out).toMatch(/receipts +false/);
    const height = chain.blocks.length;
    expect([(await ask('receipts', '--dry-run')).code, chain.blocks.length]).toEqual([0, height]);
    expect((await ask('receipts')).err).toContain(NOTE);
    const key = keyFile(world, 'ann of gamma');
    expect((await world.run('vote', '1', '--approve', '--dry-run', '--key', key)).err).toContain(NOTE);
    approve();
    chain.block();
    expect(chain.app.epoch()).not.toBeNull();
    expect((await ask('receipts')).err).toContain('already has receipts');
    world.stdin = params('blockTxsMax: 77');
    const other = await ask('params', '-f', '-');
    expect([other.code, other.err.includes(NOTE)]).toEqual([0, false]);
  });

  test('lets the deciding vote on a configuration wait for the end of the epoch', async () => {
    serve(new TestChain({ appVersion: 6 }).ready());
    await ask('upgrade');
    for (const org of ['alpha', 'beta'] as const) chain.vote(org, 1);
    const epoch = chain.app.epoch()!.from;
    const closers = ORGS.slice(1) as string[] as ValidatorId[];
    world.onSleep = () => chain.verdict({ kind: 'epoch', node: closers.pop()!, epoch, act: 'closed' });
    const { err } = await world.run('vote', '1', '--approve', '--yes', '--key', keyFile(world, 'ann of gamma'));
    expect(err).toContain('Your vote decides: proposal/1 is approved, and is in force now');
  });

  test('is the same as the parameter in a file', async () => {
    world.stdin = params('receipts: true');
    serve(new TestChain().ready());
    expect((await ask('params', '-f', '-')).err).toContain(NOTE);
    approve();
    expect(chain.app.params().receipts).toBe(true);
  });

  test('is not needed on a chain that comes from version 6, which cannot turn them off either', async () => {
    serve(new TestChain({ appVersion: 6 }).ready());
    await ask('upgrade');
    approve();
    const epoch = chain.app.epoch()!.from;
    for (const node of ORGS.slice(1)) chain.verdict({ kind: 'epoch', node: node as ValidatorId, epoch, act: 'closed' });
    world.stdin = (await world.run('params', '-o', 'yaml')).out;
    expect(world.stdin).toContain('receipts: true');
    expect((await ask('params', '-f', '-')).err).toContain('CLI_NOTHING');
    world.stdin = params('receipts: false');
    expect((await ask('params', '-f', '-')).err).toContain('receipts cannot be turned off again');
  });
});
