import { expect, test, vi } from 'vitest';
import { ByteReader, ByteWriter } from '../../../src/codec/index.ts';
import { ChainError } from '../../../src/errors/chain-error.ts';
import { ReadIndex } from '../../../src/replica/read-index.ts';
import type { ValidatorId } from '../../../src/types/brand.ts';
import { alone } from '../state-machine/test-chain.ts';
import { hosted } from './hosted.ts';

type Peer = (method: string) => Promise<Uint8Array>;

const LIMIT_MS = 20;
const reply = (height: number): Uint8Array => new ByteWriter().u64(height).finish();
const at =
  (height: number): Peer =>
  () =>
    Promise.resolve(reply(height));
const hung: Peer = () => new Promise(() => undefined);
const refusing =
  (code: string): Peer =>
  async (method) => {
    throw new ChainError('NET_REFUSED', { peer: '', method, code, detail: '' });
  };

function alphaWith(beta: Peer, gamma: Peer, delta: Peer) {
  const chain = alone();
  const peers: Record<string, Peer> = { beta, gamma, delta };
  const index = new ReadIndex({
    self: 'alpha' as ValidatorId,
    app: chain.app,
    network: { request: (to, method) => peers[to]!(method) },
    reached: () => chain.app.info().height,
  });
  return { chain, index };
}

test.each([
  ['one peer hangs', true, at(0), hung],
  ['one peer names a height that does not exist', true, at(0), at(1e9)],
  ['the quorum needs a peer that has lost its data', false, refusing('NODE_NOT_READY'), hung],
  ['only one peer denies that there are newer blocks', false, at(9), at(9)],
])('a read is confirmed if %s: %s', async (_, isCurrent, gamma, delta) => {
  expect(await alphaWith(at(0), gamma, delta).index.wait(LIMIT_MS)).toBe(isCurrent);
});

test('a read uses no reply to an earlier request, and goes on with the missing block', async () => {
  const gamma = vi.fn<Peer>().mockImplementationOnce(at(0));
  const delta = vi.fn<Peer>(hung);
  const { chain, index } = alphaWith(at(0), gamma, delta);
  gamma.mockImplementation(at(chain.app.info().height + 1));
  const [earlier, later, patient] = [index.wait(LIMIT_MS), index.wait(LIMIT_MS), index.wait(60_000)];
  expect([await earlier, await later]).toEqual([true, false]);
  chain.block();
  index.onCommitted();
  expect(await patient).toBe(true);
  expect(delta).toHaveBeenCalledOnce();
});

test('a node without a quorum tells its height, and lets no reader wait', async () => {
  const { host, handlers } = await hosted();
  const answer = await handlers.onRequest('beta' as ValidatorId, 'read-index', new Uint8Array());
  expect(new ByteReader(answer).u64()).toBe(0);
  expect(await host.readBarrier(3_600_000)).toBe(false);
});
