import { expect, test, vi } from 'vitest';
import { utf8Encode } from '../../../src/codec/index.ts';
import { nativeBackend } from '../../../src/crypto/index.ts';
import { DocumentReader, Documents } from '../../../src/execution/documents.ts';
import type { StateOverlay } from '../../../src/ledger/state/state-overlay.ts';
import { StateTree } from '../../../src/ledger/state/state-tree.ts';
import { MemorySource } from './memory-source.ts';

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
  first.put('a', utf8Encode('{"n":1}'));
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
  expect(docs.get('a')).toEqual({ n: 1 });
  docs.put('a', { n: 2 });
  expect([docs.get('a'), committed.get('a'), block().docs.get('a')]).toEqual([{ n: 2 }, { n: 1 }, { n: 1 }]);
  docs.delete('a');
  expect(docs.get('a')).toBeUndefined();
});

test('after a failure it reads the values that earlier transactions of the block wrote, not the committed ones', () => {
  const { docs } = begin().block();
  docs.put('a', { n: 2 });
  docs.put('b', { n: 3 });
  const fail = () =>
    docs.atomically(() => {
      docs.put('a', { n: 4 });
      docs.delete('b');
      docs.put('c', { n: 5 });
      throw new Error('half way');
    });
  expect(fail).toThrow('half way');
  expect([docs.get('a'), docs.get('b'), docs.get('c')]).toEqual([{ n: 2 }, { n: 3 }, undefined]);
});

test('what a block changed or deleted is read again once it is committed', () => {
  const { block, commit, committed } = begin();
  expect([committed.get('a'), committed.get('b')]).toEqual([{ n: 1 }, undefined]);
  const second = block();
  second.docs.put('a', { n: 2 });
  second.docs.put('b', { n: 3 });
  commit(second.overlay);
  expect([committed.get('a'), block().docs.get('b')]).toEqual([{ n: 2 }, { n: 3 }]);
  const third = block();
  third.docs.delete('a');
  commit(third.overlay);
  expect([committed.get('a'), block().docs.get('a')]).toEqual([undefined, undefined]);
});

test('a key that a failed transaction deleted and then missed is there again', () => {
  const { docs } = begin().block();
  const fail = () =>
    docs.atomically(() => {
      docs.delete('a');
      expect(docs.get('a')).toBeUndefined();
      throw new Error('half way');
    });
  expect(fail).toThrow('half way');
  expect(docs.get('a')).toEqual({ n: 1 });
});

test('a missing key is looked up once, but only some thousand of them are remembered', () => {
  const { tree, committed } = begin();
  const lookUp = vi.spyOn(tree, 'get');
  const keys = Array.from({ length: 5_000 }, (_, i) => `missing/${i}`);
  for (const key of keys) committed.get(key);
  lookUp.mockClear();
  expect([committed.get('missing/0'), committed.get('missing/4999')]).toEqual([undefined, undefined]);
  expect(lookUp.mock.calls).toEqual([['missing/4999']]);
});
