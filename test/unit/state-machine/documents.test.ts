import { expect, test, vi } from 'vitest';
import { utf8Encode } from '../../../src/codec/index.ts';
import { nativeBackend } from '../../../src/crypto/index.ts';
import { DocumentReader, Documents } from '../../../src/execution/documents.ts';
import type { StateOverlay } from '../../../src/ledger/state/state-overlay.ts';
import { StateTree } from '../../../src/ledger/state/state-tree.ts';
import { MemorySource } from './memory-source.ts';
import type { StateKey } from '../../../src/types/brand.ts';

const keyOf = (text: string) => text as StateKey<object>;

/** A state with the key `a`, its documents, and a block on top of it. */
function begin() {
  const source = new MemorySource();
  const tree = StateTree.load(source, nativeBackend.sha256);
  const commit = (overlay: StateOverlay): void => {
    source.write({ buckets: overlay.bucketWrites(), nodes: [], leaves: [], indexes: [], archive: [] });
    tree.apply(overlay);
    committed.advance(tree, overlay.changedKeys());
  };
  const committed = new DocumentReader(tree);
  const first = tree.overlay();
  first.put(keyOf('a'), utf8Encode('{"n":1}'));
  commit(first);
  const block = () => {
    const overlay = tree.overlay();
    return { overlay, docs: new Documents(overlay, committed) };
  };
  return { tree, committed, commit, block };
}

test('a block reads committed values, and its own changes', () => {
  const { block, committed } = begin();
  const { docs } = block();
  expect(docs.get(keyOf('a'))).toEqual({ n: 1 });
  docs.put(keyOf('a'), { n: 2 });
  expect([docs.get(keyOf('a')), committed.get(keyOf('a')), block().docs.get(keyOf('a'))]).toEqual([
    { n: 2 },
    { n: 1 },
    { n: 1 },
  ]);
  docs.delete('a');
  expect(docs.get(keyOf('a'))).toBeUndefined();
});

test('after a failure it reads the values that earlier transactions of the block wrote, not the committed ones', () => {
  const { docs } = begin().block();
  docs.put(keyOf('a'), { n: 2 });
  docs.put(keyOf('b'), { n: 3 });
  const fail = () =>
    docs.atomically(() => {
      docs.put(keyOf('a'), { n: 4 });
      docs.delete('b');
      docs.put(keyOf('c'), { n: 5 });
      throw new Error('half way');
    });
  expect(fail).toThrow('half way');
  expect([docs.get(keyOf('a')), docs.get(keyOf('b')), docs.get(keyOf('c'))]).toEqual([{ n: 2 }, { n: 3 }, undefined]);
});

test('what a block changed or deleted is read again once it is committed', () => {
  const { block, commit, committed } = begin();
  expect([committed.get(keyOf('a')), committed.get(keyOf('b'))]).toEqual([{ n: 1 }, undefined]);
  const second = block();
  second.docs.put(keyOf('a'), { n: 2 });
  second.docs.put(keyOf('b'), { n: 3 });
  commit(second.overlay);
  expect([committed.get(keyOf('a')), block().docs.get(keyOf('b'))]).toEqual([{ n: 2 }, { n: 3 }]);
  const third = block();
  third.docs.delete('a');
  commit(third.overlay);
  expect([committed.get(keyOf('a')), block().docs.get(keyOf('a'))]).toEqual([undefined, undefined]);
});

test('a key that a failed transaction deleted and then missed is there again', () => {
  const { docs } = begin().block();
  const fail = () =>
    docs.atomically(() => {
      docs.delete('a');
      expect(docs.get(keyOf('a'))).toBeUndefined();
      throw new Error('half way');
    });
  expect(fail).toThrow('half way');
  expect(docs.get(keyOf('a'))).toEqual({ n: 1 });
});

test('a missing key is looked up once, but only some thousand of them are remembered', () => {
  const { tree, committed } = begin();
  const lookUp = vi.spyOn(tree, 'get');
  const keys = Array.from({ length: 5_000 }, (_, i) => `missing/${i}`);
  for (const key of keys) committed.get(keyOf(key));
  lookUp.mockClear();
  expect([committed.get(keyOf('missing/0')), committed.get(keyOf('missing/4999'))]).toEqual([undefined, undefined]);
  expect(lookUp.mock.calls).toEqual([['missing/4999']]);
});

test('a body that encodes each document once leaves the same state, also if a part of it fails', () => {
  const rootAfter = (run: (docs: Documents, body: () => void) => void): string => {
    const { docs, overlay } = begin().block();
    run(docs, () => {
      for (const key of ['a', 'b', 'c']) docs.put(keyOf(key), { n: 2 });
      docs.put(keyOf('a'), { n: 3 });
      docs.delete('b');
      const fail = (): never => {
        docs.put(keyOf('c'), { n: 4 });
        throw new Error('refused');
      };
      expect(() => docs.atomically(fail)).toThrow('refused');
      docs.put(keyOf('d'), { was: docs.get(keyOf('c')) });
    });
    return overlay.root();
  };
  expect(rootAfter((docs, body) => docs.encodingOnce(body))).toBe(rootAfter((_, body) => body()));
});
