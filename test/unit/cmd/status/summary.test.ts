import { expect, test } from 'vitest';
import { stateOf } from '../../../../cmd/kubectl-chain/installation/production/notifications.ts';
import { plainText } from '../../../../src/text/sentence.ts';
import type { StatusJson } from '../../../../cmd/kubectl-chain/installation/status/status-json.ts';
import { main } from '../../../../cmd/kubectl-chain/main.ts';
import { installedGate, soleNodeDown, wayOut } from '../../../../cmd/kubectl-chain/installation/status/way-out.ts';
import { openSession } from '../../../../cmd/kubectl-chain/core/chain/session.ts';
import { FakeTransport } from '../../client/fake-node.ts';
import { findingBy } from '../../modules/findings/findings.ts';
import { newChain } from '../chain-fixtures.ts';
import { cleanUp, keyFile, newWorld, pin, terminalOf } from '../fake-terminal.ts';

cleanUp();

const policy = (name: string, fields: object = {}) => ({
  name,
  spec: {
    clusters: ['*'],
    match: [{ namespaces: [name] }],
    require: { approvals: 1, excludeAuthor: 'none' },
    ...fields,
  },
});

function company(policies = [policy('shop')]) {
  const [world, endpoint] = [newWorld(), 'https://a.example'];
  const { chain, node } = newChain({ orgs: ['alpha'], hooks: [['alpha']], votesRequired: 2, policies } as never);
  Object.assign(world, { transport: new FakeTransport().add(endpoint, node), nowMs: () => chain.nowMs });
  pin(world, chain, [endpoint]);
  const onTerminal = async (...args: string[]): Promise<string> => {
    const written = { out: '', err: '' };
    await main({ ...terminalOf(world, written), isStdoutTerminal: true }, args);
    return written.out || written.err;
  };
  return { world, chain, node, onTerminal };
}

test('status tells whole namespaces from parts, and from those that only warn', async () => {
  const parts = policy('bank', { match: [{ namespaces: ['bank'], operations: ['DELETE'] }] });
  const screen = await company([parts, policy('lab', { mode: 'warn' }), policy('shop')]).onTerminal('status');
  expect(screen).toMatch(/^demo has not yet seen a webhook that governs parts of bank and shop\./);
  expect(screen).toContain('needs the approval of 2 of ann, bob');
  expect(screen).toContain('a change in lab passes without votes');
});

test('P4: an open finding and a filling disk come before all that is well', async () => {
  const { chain, node, onTerminal } = company();
  chain.run(findingBy('alpha', { finding: 'unattributed', subject: 'objects' }));
  const status = node.status.bind(node);
  const sizes = { totalBytes: 9, freeBytes: 0, bytesPerDay: 1, fullInMs: 0 };
  const volume = { ...sizes, writers: [], lastBackupMs: null, warnings: ['the volume is full\u001b[2K'] };
  node.status = () => ({ ...status(), volume });
  const screen = await onTerminal('status');
  expect(screen).toMatch(
    /^.* things need attention:\n! [^]*finding\/1[^]*\n! the volume is full\\u\{1b\}[^]*\n\nRules/,
  );
  expect(screen).not.toContain('healthy');
  chain.run(findingBy('alpha', { finding: 'webhook', subject: 'hook-0' }));
  expect(await onTerminal('status')).toMatch(/^demo does NOT govern shop now/);
});

test('P9: policies counts members on a terminal; a pipe and -o keep the tables', async () => {
  const { world, onTerminal } = company();
  expect(await onTerminal('policies')).toMatch(/^shop +shop +2 members +enforce/m);
  expect((await world.run('policies')).out).toMatch(/^shop +1 /m);
  for (const command of ['policies', 'status'])
    expect(await onTerminal(command, '-o=table')).toBe((await world.run(command)).out);
});

test('a starting observer is one line, which hides no finding and leaves the JSON alone', async () => {
  const { world, chain, node, onTerminal } = company();
  const status = node.status.bind(node);
  const reports = (askedSinceMs: number, secondsAgo: number | null, late = false): void => {
    const observing = { looks: [{ name: 'canaries', secondsAgo, late, reason: '' }] };
    node.status = () => ({ ...status(), cluster: { name: 'prod', askedSinceMs, observing } as never });
  };
  chain.block();
  reports(0, null);
  expect(await onTerminal('status')).toMatch(/^demo is starting, .*: kubectl chain status --wait-for healthy\n/);
  expect(await onTerminal('status')).not.toContain('nodes that fully observe');
  expect((await world.run('status', '-o=json')).out).toContain('it needs 1, and has 0');
  reports(chain.nowMs, 1);
  expect(await onTerminal('status')).toMatch(/^demo is starting/);
  reports(0, null, true);
  expect(await onTerminal('status')).not.toContain('is starting');
  reports(0, null);
  chain.run(findingBy('alpha', { finding: 'webhook', subject: 'hook-0' }));
  expect(await onTerminal('status')).toMatch(/^demo does NOT govern shop now/);
});

test('an endpoint that cannot be reached is named once', async () => {
  const screen = await company().onTerminal('status', '--endpoint=https://a.example', '--endpoint=https://b.example');
  expect(screen).toContain('https://b.example cannot be reached: ');
  expect(screen).not.toContain('any node');
});

test('while the node is down, other commands point to status, which does not point to itself', async () => {
  const { world } = company();
  world.transport = new FakeTransport();
  const [other, status] = [await world.run('proposals'), await world.run('status')];
  expect([other.code, status.code]).toEqual([3, 3]);
  expect(other.err).toContain('\nRun `kubectl chain status` to find the cause');
  expect(status.err).not.toContain('kubectl chain status');
});

test('after uninstall, nobody is told that changes are refused', async () => {
  const { world } = company();
  const screens = async (code: number, stderr: string) => {
    world.kubectl = (args) =>
      args.join().includes('services/')
        ? { code: 1, stdout: Buffer.from(''), stderr: 'Error from server (NotFound): gone' }
        : { code, stdout: Buffer.from('{"items":[]}'), stderr };
    const opened = await openSession(terminalOf(world, { out: '', err: '' }), {});
    const session = { ...opened, context: { ...opened.context, server: 'https://kube.example' } };
    const [{ genesis }, gate] = [await session.reader.genesis(), await installedGate(session)];
    const validators = genesis.validators.map((one) => ({ ...one, apiUrl: 'https://alpha.chain.svc:7001' }));
    return [await soleNodeDown(session, gate, { ...genesis, validators }), await wayOut(session, gate)] as const;
  };
  for (const screen of await screens(0, '')) {
    expect(screen).toMatch(/^(note: n|N)othing is governed: no gate is installed/);
    expect(screen).not.toMatch(/refuse|node restore/);
  }
  const [ofMember] = await screens(1, 'Error from server (Forbidden): no access');
  expect(ofMember.replaceAll(/\s+/g, ' ')).toContain('If it was uninstalled, nothing is governed. Otherwise');
});

test('the review of ungovern counts members, names all that the policy matched, and leaves its text to --full', async () => {
  const { world, chain } = company();
  chain.block();
  const review = async (...flags: string[]): Promise<string> => {
    const { out, err } = await world.run(
      'propose',
      'ungovern',
      'shop',
      '--dry-run',
      '--key',
      keyFile(world, 'ann of alpha'),
      ...flags,
    );
    return out + err;
  };
  const short = await review();
  expect(short).toContain('a change in shop no longer needs the approval of 2 members');
  expect(short).toContain('it stops governing: namespaces [shop]');
  expect(short).not.toContain('approvals: 1');
  expect(await review('--full')).toContain('approvals: 1');
});

test.each([
  ['gate-outdated', { observing: { gateLag: ['still lets bob repair'] } }],
  ['secret-known', { pathSecret: { mayBeKnown: true } }],
  ['memory-full', { observing: { memory: { uncompared: ['secrets in shop'] } } }],
  ['controller-refused', { refusedControllers: [{ user: 'x', refusals: 3, namespaces: [], needs: 'exemption' }] }],
])('check reports the problem %s in the same words as status', async (kind, reported) => {
  const { world, chain, node } = company();
  const status = node.status.bind(node);
  node.status = () => ({ ...status(), cluster: { name: 'prod', ...reported } as never });
  world.kubectl = () => ({ code: 1, stdout: Buffer.from(''), stderr: 'Error from server (Forbidden): no access' });
  chain.block();
  const { problems } = JSON.parse((await world.run('status', '-o=json')).out) as StatusJson;
  const text = problems.find((one) => one.kind === kind)?.text;
  expect(JSON.parse((await world.run('check', 'reports', '-o=json')).out)).toMatchObject({ warnings: [text] });
});

test("a remedy names whom to ask by its right, and a command in somebody else's text stays as it is", async () => {
  const { chain, node, onTerminal } = company();
  const status = node.status.bind(node);
  const notReady = ['at 2030-01-01T00:00:00Z, run kubectl chain propose upgrade'];
  node.status = () => ({ ...status(), notReady });
  chain.run(findingBy('alpha', { finding: 'unattributed', subject: 'objects' }));
  const screen = (await onTerminal('status')).replaceAll(/\s+/g, ' ');
  expect(screen).toContain('ask ann or bob to run kubectl chain propose ratify 1');
  expect(screen).toContain(notReady[0]);
});

test('status does not say that all is well while check says that the heartbeat fails', async () => {
  const { world, chain, node } = company();
  const status = node.status.bind(node);
  const item = { name: 'switch', format: 'heartbeat', fingerprint: 'a', acceptedMs: 1, isTesting: false, testId: null };
  const receivers = { items: [{ ...item, problem: 'HTTP 404' }], configProblem: null };
  node.status = () => ({ ...status(), receivers: receivers as never });
  chain.block();
  const { problems } = JSON.parse((await world.run('status', '-o=json')).out) as StatusJson;
  const { text } = stateOf('heartbeat', [item], [receivers], chain.nowMs);
  expect(problems.find(({ kind }) => kind === 'receiver-failed')?.text).toContain(plainText(text));
});
