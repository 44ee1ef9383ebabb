import { truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { beforeEach, expect, test } from 'vitest';
import { readStream } from '../../../../cmd/kubectl-chain/core/terminal/files.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { FakeTransport } from '../../client/fake-node.ts';
import type { ChainOptions } from '../../state-machine/test-chain.ts';
import { canonicalisesForMembers, clusterOf } from '../fake-cluster.ts';
import { cleanUp, keyFile, newWorld, pin, type Ran, type World } from '../fake-terminal.ts';
import { deployment, newChain } from '../chain-fixtures.ts';

const endpoint = 'https://a.example';
const MIB = 1024 * 1024;
/** These sign and check a request for each of 500 objects. */
const slow = { timeout: 180_000 };
cleanUp();

let world: World;
let stored: Map<string, JsonObject>;
/** The commands of kubectl that ran. */
let commands: string[];
/** The number of objects in each dry run. */
let dryRuns: number[];

function begin(options: ChainOptions = {}): void {
  world = newWorld();
  const made = newChain(options);
  [stored, commands, dryRuns] = [new Map(), [], []];
  world.transport = new FakeTransport().add(endpoint, made.node);
  world.nowMs = () => made.chain.nowMs;
  pin(world, made.chain, [endpoint]);
  const cluster = clusterOf(stored);
  world.kubectl = (args, ...rest) => {
    commands.push(...args);
    if (args.includes('--dry-run=server')) dryRuns.push((JSON.parse(rest[0] ?? '') as { items: [] }).items.length);
    return cluster(args, ...rest);
  };
  canonicalisesForMembers(made);
}

beforeEach(() => begin());

const objects = (count: number, namespace = 'prod-web', image = 'v1'): JsonObject[] =>
  Array.from({ length: count }, (_, i) => ({ ...deployment(image), metadata: { name: `web-${i}`, namespace } }));
const run = (...words: string[]): Promise<Ran> =>
  world.run('propose', ...words, '--yes', '--key', keyFile(world, 'bob of alpha'));
const propose = (source: readonly JsonObject[]): Promise<Ran> => {
  world.stdin = source.map((object) => `${JSON.stringify(object, null, 4)}\n`).join('');
  return run('change', '-f=-');
};
const store = (items: JsonObject[]): unknown =>
  stored.set('/apis/apps/v1/namespaces/prod-web/deployments?limit=100', { items });

test.each([501, 5_000])('%d new objects that need votes are refused before any dry run', async (count) => {
  const { code, err } = await propose(objects(count));
  expect(err).toContain(`of ${count} objects, more than the limit of 500 are new and need votes`);
  expect([code, commands.includes('apply')]).toEqual([1, false]);
});

test('P9: objects that need no vote, or that a proposal contains, do not count', slow, async () => {
  expect((await propose([...objects(501, 'dev'), ...objects(2)])).out).toBe('proposal/1 proposed\n');
  expect((await propose(objects(503))).err).toContain('more than the limit of 500 are new');
  expect((await propose(objects(502))).out).toBe('proposal/2 proposed\n');
});

test('new Secrets of a type that the policy excludes do not count', slow, async () => {
  const exclude = [{ secretTypes: ['example.com/free'] }];
  const spec = { clusters: ['*'], match: [{ namespaces: ['prod-*'] }], exclude, require: { approvals: 2 } };
  begin({ policies: [{ name: 'production', spec }] });
  const secrets = objects(501).map((one) => ({
    apiVersion: 'v1',
    kind: 'Secret',
    type: 'example.com/free',
    metadata: one['metadata'] ?? {},
  }));
  const { out, err } = await propose([...secrets, ...objects(1)]);
  expect(out, err).toBe('proposal/1 proposed\n');
});

test('P9: existing objects count only if they change, and a note names the limit first', slow, async () => {
  store(objects(501));
  const { out, err } = await propose(objects(502));
  expect(err).toMatch(/^note: comparing 502 objects .* at most 500 of them may need votes\n/);
  expect(out).toBe('proposal/1 proposed\n');
  const changed = await propose(objects(501, 'prod-web', 'v2'));
  expect(changed.err).toContain('too many changes for one proposal: at least 501, the limit is 500');
  expect(changed.err).not.toContain('@@');
});

test('the dry runs of existing objects stop at the 501st change', slow, async () => {
  store(objects(2_000));
  const { code, err } = await propose(objects(2_000, 'prod-web', 'v2'));
  expect(err).toContain('too many changes for one proposal: at least 501, the limit is 500');
  expect([code, dryRuns]).toEqual([1, [501]]);
});

test('P9: 500 changes among more objects are proposed, and then do not count again', slow, async () => {
  store(objects(510));
  const changed = objects(510, 'prod-web', 'v2');
  expect((await propose([...objects(10), ...changed.slice(10)])).out).toBe('proposal/1 proposed\n');
  expect(dryRuns).toEqual([501, 9]);
  const { out, err } = await propose(changed);
  expect(err).toContain('proposal/1 already contains deployments/web-10, deployments/web-11,');
  expect(out).toBe('proposal/2 proposed\n');
});

test('an object that the API server would refuse for its size is named', async () => {
  const { err } = await propose(objects(1, 'prod-web', 'x'.repeat(3 * MIB)));
  expect(err).toMatch(/Deployment web-0.* it is 3.1 MiB, but the limit of the API server is 3 MiB/);
});

test.each([
  ['change', 'the manifests total 50 MiB, but the limit is 32 MiB'],
  ['delete', 'the manifests total 50 MiB, but the limit is 32 MiB'],
  ['policy', 'it is larger than the limit of 32 MiB'],
])('propose %s refuses a file of 50 MiB before kubectl reads it', async (verb, said) => {
  const file = join(world.home, 'large.yaml');
  writeFileSync(file, '');
  truncateSync(file, 50 * MIB);
  expect((await run(verb, '-f', file)).err).toContain(said);
  expect(commands).toEqual([]);
});

test('standard input without an end is refused', async () => {
  const endless = Readable.from(
    (function* () {
      for (;;) yield Buffer.alloc(MIB);
    })(),
  );
  await expect(readStream(endless)).rejects.toThrow('standard input: it is larger than the limit of 32 MiB');
});

test('deep nesting is refused before kubectl reads it, but not brackets in a text', async () => {
  world.stdin = `kind: X\nspec: ${'['.repeat(5_000)}${']'.repeat(5_000)}\n`;
  expect((await run('change', '-f=-')).err).toContain('standard input:2: it is nested deeper than the limit of 256');
  expect(commands).toEqual([]);
  expect((await propose(objects(1, 'prod-web', '['.repeat(5_000)))).out).toBe('proposal/1 proposed\n');
});

test.each([
  [
    'an alias bomb',
    `a: 1\n---\n- &a ${'x'.repeat(100_000)}\n${'- *a\n'.repeat(90)}`,
    'input:87: YAML aliases expand to',
  ],
  [
    'a huge quoted string',
    `a: &a 1\nb: *a\nc: "${'x'.repeat(8e6)}"`,
    'input:3: a quoted string is longer than the limit of 3 MiB',
  ],
  ['one huge object', `a: 1\n---\nb: ${'x'.repeat(13 * MIB)}`, 'input:2: this object is 13.1 MiB, but the limit'],
])('%s is refused before kubectl reads it', async (_name, text, said) => {
  world.stdin = text;
  expect((await run('change', '-f=-')).err).toContain(said);
  expect(commands).toEqual([]);
});
