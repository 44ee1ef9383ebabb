import { expect, test } from 'vitest';
import { blocksIn, type LogRange } from '../../../src/client/log-range.ts';
import { ChainReader } from '../../../src/client/reader.ts';
import { entryBundle, type CertifiedHead } from '../../../src/ledger/index.ts';
import { alone, changeOf } from '../state-machine/test-chain.ts';
import { FakeNode, FakeTransport, type Tamper } from './fake-node.ts';

const chain = alone().ready();
for (let block = 0; block < 30; block++) {
  const changes = Array.from({ length: 9 }, (_, i) => changeOf(`${block} ${i}`, { namespace: 'dev' }));
  chain.advance(1_000).block(...changes.map((change) => chain.attest(change, 'alpha')));
}
const node = new FakeNode(chain);
const head = node.head() as CertifiedHead;
const whole = { from: 0, to: head.state.logSize };
const leavesOf = ({ from, to }: LogRange): Uint8Array[] =>
  Array.from({ length: to - from }, (_, i) => node.entry(from + i) as Uint8Array);

function readerOf(...tampers: readonly (Tamper | undefined)[]): ChainReader {
  const transport = new FakeTransport();
  const endpoints = tampers.map((_, i) => `https://${i}.example`);
  for (const [i, endpoint] of endpoints.entries()) transport.add(endpoint, node, tampers[i]);
  const lastSeen = { get: () => null, put: () => undefined };
  const { genesisHash } = chain.app;
  return new ChainReader({ genesisHash, endpoints, transport, lastSeen, nowMs: () => chain.nowMs, maxAgeMs: 60_000 });
}

const text = (leaves: readonly Uint8Array[]): string => leaves.map((leaf) => Buffer.from(leaf).toString()).join('\n');
async function read(reader: ChainReader, range: LogRange, at = head): Promise<string> {
  return text((await Array.fromAsync(reader.range(at, range))).flat().map(({ bytes }) => bytes));
}

test.each([whole, { from: 255, to: 257 }, { from: 256, to: 300 }, { from: 7, to: 7 }])(
  'a range has exactly its leaves: %j',
  async (range) => expect(await read(readerOf(undefined), range)).toBe(text(leavesOf(range))),
);

test.each([1, 2, 27])('the log of the earlier block %i is read from a node that has more', async (height) => {
  const earlier = node.block(height) as CertifiedHead;
  const range = { from: 0, to: earlier.state.logSize };
  expect(await read(readerOf(undefined), range, earlier)).toBe(text(leavesOf(range)));
});

const last = leavesOf({ from: 256, to: whole.to });
test.each([
  ['omits a leaf', entryBundle(last.slice(1))],
  ['repeats a leaf in place of another', entryBundle(last.with(3, last[2] as Uint8Array))],
  ['changes the order', entryBundle(last.toReversed())],
  ['sends other leaves of the log', entryBundle(leavesOf({ from: 0, to: last.length }))],
  ['cuts the last leaf', entryBundle(last).slice(0, -1)],
])('a node that %s is named, and the next one continues', async (_, body) => {
  const lie: Tamper = (path, answer) => (path.startsWith('/tile/entries/001') ? { status: 200, body } : answer);
  await expect(read(readerOf(lie), whole)).rejects.toMatchObject({ code: 'CLIENT_NO_VERIFIED_ANSWER' });
  const reader = readerOf(lie, undefined);
  expect(await read(reader, whole)).toBe(text(leavesOf(whole)));
  expect(reader.liars).toMatchObject([{ endpoint: 'https://0.example' }]);
});

test('blocks have their records, also across tiles', async () => {
  const blocks = await Array.fromAsync(blocksIn(readerOf(undefined).range(head, whole)));
  expect(blocks.map(({ block, records }) => [block.timeMs, records.map(({ index }) => index)])).toEqual(
    chain.blocks.map(({ block, txs }) => [block.header.timeMs, txs.map(({ leaf }) => leaf)]),
  );
});

test.each([1, 2, 16, 31])('block %i is found by its time, and not a millisecond earlier', async (height) => {
  const [reader, timeMs] = [readerOf(undefined), node.block(height)?.header.timeMs ?? 0];
  expect((await reader.blockAt(head, timeMs))?.header.height).toBe(height);
  expect((await reader.blockAt(head, timeMs - 1))?.header.height ?? 0).toBe(height - 1);
});
