import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { FakeNode, FakeTransport } from '../../client/fake-node.ts';
import { hashOf, TestChain } from '../../state-machine/test-chain.ts';
import { cleanUp, keyFile, newWorld, pin, type World } from '../fake-terminal.ts';

const endpoint = 'https://a.example';
cleanUp();

let world: World;
let chain: TestChain;
let node: FakeNode;
beforeEach(() => {
  world = newWorld();
  beside(new TestChain().ready());
});

function beside(next: TestChain): void {
  chain = next;
  node = new FakeNode(chain);
  world.transport = new FakeTransport().add(endpoint, node);
  world.nowMs = () => chain.nowMs;
  pin(world, chain, [endpoint]);
}

function file(name: string, content: string): string {
  const path = join(world.home, name);
  writeFileSync(path, content);
  return path;
}

const notarise = (key: string, ...files: readonly string[]) =>
  world.run('notarise', ...files, '--key', keyFile(world, key), '--yes');

test('a notarised file is proven by its content: since when, and by whom', async () => {
  const contract = file('contract.pdf', 'we agree');
  expect(await notarise('ann of alpha', contract)).toMatchObject({ code: 0, out: 'file/contract.pdf notarised\n' });
  const since = new Date(chain.nowMs).toISOString();
  chain.advance(5_000);
  // Another organisation has the same file under another name.
  expect(await notarise('eve of beta', file('copy.pdf', 'we agree'))).toMatchObject({ code: 0 });
  chain.advance(5_000).block();
  const { code, out } = await world.run('verify', '--file', contract, '-o', 'json');
  expect(code).toBe(0);
  expect(JSON.parse(out)).toMatchObject({
    subject: 'file/contract.pdf',
    outcome: 'MATCH',
    notarised: [
      { org: 'alpha', member: 'ann', time: since },
      { org: 'beta', member: 'eve' },
    ],
  });
});

test('a changed file, one that was never notarised, and an unconfirmed absence are told apart', async () => {
  await notarise('ann of alpha', file('contract.pdf', 'we agree'));
  const changed = await world.run('verify', '--file', file('contract.pdf', 'we do not agree'));
  expect([changed.code, changed.out]).toEqual([
    1,
    expect.stringMatching(/DRIFT .* alpha\/ann notarised a file with this name/),
  ]);
  const unknown = await world.run('verify', '--file', file('other.pdf', 'other'));
  expect([unknown.code, unknown.out]).toEqual([1, expect.stringContaining('NOT_LOGGED')]);
  world.nowMs = () => chain.nowMs + 3_600_000;
  const stale = await world.run('verify', '--file', file('other.pdf', 'other'));
  expect([stale.code, stale.out]).toEqual([2, expect.stringContaining('STALE')]);
});

test('several files are recorded at once, each content only once for an organisation', async () => {
  const [a, b, c] = [file('a', 'one'), file('b', 'two'), file('c', 'one')];
  const first = await world.run('notarise', a, b, c, '--key', keyFile(world, 'ann of alpha'), '--yes', '-o', 'json');
  const { files } = JSON.parse(first.out) as { files: { name: string; record: number; size: number }[] };
  expect(files.map(({ name, size }) => [name, size])).toEqual([['a', 3], ['b', 3], ['c', 3]]); // prettier-ignore
  expect(files[2]?.record).toBe(files[0]?.record);
  expect(files[1]?.record).not.toBe(files[0]?.record);
  const blocks = chain.blocks.length;
  const again = await notarise('bob of alpha', b);
  expect(again).toMatchObject({ code: 0, err: expect.stringContaining(`already notarised by alpha/ann`) as string });
  expect(chain.blocks).toHaveLength(blocks);
});

test('audit lists notarised files, by name or by hash', async () => {
  await notarise('ann of alpha', file('a', 'one'), file('b', 'two'));
  const names = async (...words: readonly string[]) => {
    const { out } = await world.run('audit', ...words, '-o', 'json');
    return (JSON.parse(out) as { items: { name: string }[] }).items.map(({ name }) => name);
  };
  expect((await names('files')).toSorted()).toEqual(['a', 'b']);
  expect(await names('file/b')).toEqual(['b']);
  expect(await names(`file/${hashOf('one')}`)).toEqual(['a']);
});

test('what cannot be notarised is named, and nothing is signed', async () => {
  mkdirSync(join(world.home, 'folder'));
  const good = file('good', 'x');
  const blocks = chain.blocks.length;
  for (const [path, problem] of [
    [join(world.home, 'missing'), 'it does not exist'],
    [join(world.home, 'folder'), 'it is a directory'],
    [file('empty', ''), 'the file is empty'],
  ] as const) {
    expect(await notarise('ann of alpha', good, path)).toMatchObject({
      code: 1,
      err: expect.stringContaining(problem) as string,
    });
    expect(await world.run('verify', '--file', path)).toMatchObject({
      code: 2,
      err: expect.stringContaining(problem) as string,
    });
  }
  expect(await notarise('somebody', good)).toMatchObject({
    code: 1,
    err: expect.stringContaining('not registered') as string,
  });
  expect(chain.blocks).toHaveLength(blocks);
});

test('notarise is refused under older rules', async () => {
  beside(new TestChain({ appVersion: 3 }).ready());
  const { code, err } = await notarise('ann of alpha', file('a', 'one'));
  expect([code, err]).toEqual([1, expect.stringContaining('CLI_OLD_RULES')]);
  const tx = { kind: 'notarisation', org: 'alpha', member: 'ann', file: { name: 'a', sha256: hashOf('one'), size: 3 } };
  expect(chain.verdict(tx as Parameters<TestChain['verdict']>[0])).toBe('LEDGER_RULES');
});
