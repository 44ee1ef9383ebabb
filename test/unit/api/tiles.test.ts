import { expect, test } from 'vitest';
import { leafHash, rootOfLeafHashes } from '../../../src/ledger/index.ts';
import { toHex } from '../../../src/codec/index.ts';
import { FakeNode, FakeTransport } from '../client/fake-node.ts';
import { alone, sha256 } from '../state-machine/test-chain.ts';

const chain = alone();
while ((chain.blocks.at(-1)?.state.logSize ?? 0) < 300) chain.advance(1).block();
const transport = new FakeTransport().add('https://a.example', new FakeNode(chain));
const get = (path: string) => transport.get('https://a.example', path);
const hashesIn = (bytes: Uint8Array): Uint8Array[] =>
  Array.from({ length: bytes.length / 32 }, (_, i) => bytes.subarray(32 * i, 32 * i + 32));

test('tiles and entry bundles have the names of c2sp.org/tlog-tiles, and lead to the root of the checkpoint', async () => {
  const checkpoint = Buffer.from((await get('/checkpoint')).body).toString();
  const [, size = '', root = ''] = checkpoint.split('\n');
  const width = Number(size) - 256;
  const [full, partial, above] = [
    await get('/tile/0/000'),
    await get(`/tile/0/001.p/${width}`),
    await get('/tile/1/000.p/1'),
  ];
  const hashes = [...hashesIn(full.body), ...hashesIn(partial.body)];
  expect(hashes).toHaveLength(Number(size));
  expect(Buffer.from(rootOfLeafHashes(sha256, hashes)).toString('base64')).toBe(root);
  expect(toHex(above.body)).toBe(toHex(rootOfLeafHashes(sha256, hashes.slice(0, 256))));
  const bundle = Buffer.from((await get(`/tile/entries/001.p/${width}`)).body);
  let at = 0;
  const entries: Uint8Array[] = [];
  for (; at < bundle.length; at += 2 + bundle.readUInt16BE(at))
    entries.push(bundle.subarray(at + 2, at + 2 + bundle.readUInt16BE(at)));
  expect(entries.map((entry) => toHex(leafHash(sha256, entry)))).toEqual(hashes.slice(256).map(toHex));
});

test.each([
  ...['/tile/0/001', '/tile/0/001.p/256', '/tile/0/001.p/255', '/tile/0/000.p/0', '/tile/0/000.p/01', '/tile/1/000', '/tile/2/000.p/1', '/tile/63/000'],
  ...['/tile/00/000', '/tile/0/0', '/tile/0/x000/000', '/tile/0/000?x=1', '/tile/a/000', '/tile/entries/001', '/tile/entries/x999/999/999', '/tile/0/'],
])('%s, which the log does not have or which is no name of a tile, is not found', async (path) => {
  expect((await get(path)).status).toBe(404);
}); // prettier-ignore
