import { expect, test } from 'vitest';
import { nativeBackend } from '../../../src/crypto/index.ts';
import { TxCache } from '../../../src/state-machine/tx-cache.ts';
import type { ClusterId, Hash, ValidatorId } from '../../../src/types/brand.ts';
import { alone, genesisOf, signerOf } from './test-chain.ts';

const chain = alone(genesisOf({ orgs: ['alpha'], policies: [] }));
const key = signerOf('alpha tx').publicKey;
const line = (n: number): Uint8Array =>
  chain.sign({
    kind: 'cluster-key',
    node: 'alpha' as ValidatorId,
    cluster: `c${n}` as ClusterId,
    keyId: 'ab'.repeat(32) as Hash,
  });

function counting(bytesMax?: number) {
  let verified = 0;
  const cache = new TxCache(
    {
      ...nativeBackend,
      verifyEd25519: (...given) => {
        verified += 1;
        return nativeBackend.verifyEd25519(...given);
      },
    },
    bytesMax,
  );
  return { cache, verified: () => verified };
}

test('a transaction is decoded and verified once, however often it arrives', () => {
  const { cache, verified } = counting();
  const bytes = line(1);
  const first = cache.decode(bytes);
  cache.verify(first, key);
  const again = cache.decode(bytes.slice());
  cache.verify(again, key);
  expect(again).toBe(first);
  expect(verified()).toBe(1);
});

test('P3: the signature that this process has made is not verified here, but one of another key is', () => {
  const { cache, verified } = counting();
  const decoded = cache.decode(line(1));
  cache.signedHere(decoded, key);
  cache.verify(decoded, key);
  expect(verified()).toBe(0);
  expect(() => cache.verify(decoded, signerOf('alpha next tx').publicKey)).toThrow(
    expect.objectContaining({ code: 'LEDGER_TX_KEY' }),
  );
});

test('P3: a signature that is valid for one key is not accepted for the next key of the node', () => {
  const { cache } = counting();
  const decoded = cache.decode(line(1));
  cache.verify(decoded, key);
  expect(() => cache.verify(decoded, signerOf('alpha next tx').publicKey)).toThrow(
    expect.objectContaining({ code: 'LEDGER_TX_KEY' }),
  );
});

test('transactions in a block are forgotten some blocks later, and the others are not', () => {
  const { cache } = counting();
  const [recorded, waiting] = [line(1), line(2)];
  const [first, other] = [cache.decode(recorded), cache.decode(waiting)];
  cache.committed([first.hash]);
  for (let i = 0; i < 8; i += 1) cache.committed([]);
  expect(cache.decode(recorded)).toBe(first);
  for (let i = 0; i < 8; i += 1) cache.committed([]);
  expect(cache.decode(recorded)).not.toBe(first);
  expect(cache.decode(waiting)).toBe(other);
});

test('under load only the transactions of the last block are kept', () => {
  const { cache } = counting();
  const lines = Array.from({ length: 514 }, (_, n) => line(n));
  const decoded = lines.map((bytes) => cache.decode(bytes));
  const known = (): number => lines.filter((bytes, n) => cache.decode(bytes) === decoded[n]).length;
  cache.committed(decoded.slice(1).map(({ hash }) => hash));
  expect(known()).toBe(514);
  cache.committed(decoded.slice(0, 1).map(({ hash }) => hash));
  expect(known()).toBe(1);
});

test('P8: transactions that are not needed are removed by their size in bytes, the oldest first, whatever a peer sends', () => {
  const lines = Array.from({ length: 40 }, (_, n) => line(100 + n));
  const size = lines[0]?.length ?? 0;
  const { cache } = counting(10 * size + 9);
  const first = lines.map((bytes) => cache.decode(bytes));
  // The memory of a committed transaction is freed once, even if it is named several times.
  cache.committed([first[39]?.hash, first[39]?.hash].flatMap((hash) => hash ?? []));
  const isKnown = (n: number): boolean => cache.decode(lines[n] ?? new Uint8Array()) === first[n];
  for (let n = 30; n < 40; n += 1) expect(isKnown(n), `${n}`).toBe(true);
  for (let i = 0; i < 17; i += 1) cache.committed([]);
  // There is then room for exactly one more.
  cache.decode(lines[0] ?? new Uint8Array());
  expect(isKnown(30)).toBe(true);
  cache.decode(lines[1] ?? new Uint8Array());
  expect(isKnown(31)).toBe(true);
  expect(isKnown(30)).toBe(false);
});
