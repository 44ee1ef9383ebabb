import { expect, test } from 'vitest';
import { main } from '../../../../cmd/kubectl-chain/main.ts';
import { hanging } from '../../../../cmd/kubectl-chain/core/output/prose.ts';
import { FakeTransport } from '../../client/fake-node.ts';
import { findingBy } from '../../modules/findings/findings.ts';
import { newChain } from '../chain-fixtures.ts';
import { cleanUp, newWorld, pin, terminalOf } from '../fake-terminal.ts';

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
  expect(screen).toMatch(/^demo has not seen a webhook that protects parts of bank and shop\./);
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
  expect(await onTerminal('status')).toMatch(/^demo does NOT protect shop now/);
});

test('P9: policies counts members on a terminal; a pipe and -o keep the tables', async () => {
  const { world, onTerminal } = company();
  expect(await onTerminal('policies')).toMatch(/^shop +shop +2 members +enforce/m);
  expect((await world.run('policies')).out).toMatch(/^shop +1 /m);
  for (const command of ['policies', 'status'])
    expect(await onTerminal(command, '-o=table')).toBe((await world.run(command)).out);
});

test('a long sentence is wrapped, but never inside a command', () => {
  const command = `kubectl chain node set 'from=[{cidr: 10.0.0.0/8, a: b}]' --volume-size 50Gi`;
  for (let words = 0; words < 30; words += 1) {
    const text = hanging('! ', `${'word '.repeat(words)}${command}, or see the manual`);
    expect(text).toContain(command);
    expect(text.split('\n').filter((line) => line.length > 100)).toEqual([]);
  }
});
