import { expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../src/ledger/app-version.ts';
import { nativeBackend } from '../../../src/crypto/index.ts';
import { beginExecution } from '../../../src/state-machine/execute-block.ts';
import { attempt, type Chain } from '../../../src/execution/execution.ts';
import { dropExpired, putExpiring, storeExpiring } from '../../../src/execution/expiry.ts';
import { StateTree } from '../../../src/ledger/state/state-tree.ts';
import { MemorySource } from './memory-source.ts';
import type { StateKey } from '../../../src/types/brand.ts';

const keyOf = (text: string) => text as StateKey<object>;

const tree = StateTree.load(new MemorySource(), nativeBackend.sha256);
const begin = (overlay = tree.overlay(), timeMs = 1_000) => ({
  overlay,
  x: beginExecution({} as Chain, overlay, [], {
    appVersion: APP_VERSION_NEWEST,
    height: 1,
    timeMs,
    firstLeaf: 0,
    last: {} as never,
  }),
});

test('a failed attempt leaves nothing in the state, the expiring keys or the decisions', () => {
  const clean = begin();
  const failed = begin();
  const fail = () =>
    attempt(failed.x, () => {
      failed.x.docs.put(keyOf('a'), { b: 1 });
      putExpiring(failed.x, keyOf('nk/x'), { untilMs: 9_000 });
      failed.x.decisions.push({} as never);
      failed.x.policies = [];
      throw new Error('half way');
    });
  expect(fail).toThrow('half way');
  for (const { x } of [clean, failed]) storeExpiring(x);
  expect(failed.x.docs.get(keyOf('a'))).toBeUndefined();
  expect(failed.x).toMatchObject({ decisions: [], expiring: [], policies: undefined });
  expect(failed.overlay.root()).toBe(clean.overlay.root());
});

test('an outer failure also undoes an inner success', () => {
  const { x } = begin();
  const outer = () =>
    attempt(x, () => {
      attempt(x, () => x.docs.put(keyOf('a'), { b: 1 }));
      throw new Error('later');
    });
  expect(outer).toThrow('later');
  expect(x.docs.get(keyOf('a'))).toBeUndefined();
});

test('a key that was written again does not expire at its first time', () => {
  const { overlay, x } = begin();
  putExpiring(x, keyOf('pair/a'), { untilMs: 2_000 });
  putExpiring(x, keyOf('nk/b'), { untilMs: 2_000 });
  storeExpiring(x);
  const next = begin(overlay, 1_500).x;
  putExpiring(next, keyOf('pair/a'), { untilMs: 60_000 });
  storeExpiring(next);
  const later = begin(overlay, 2_001).x;
  dropExpired(later);
  expect([later.docs.get(keyOf('pair/a')), later.docs.get(keyOf('nk/b'))]).toEqual([{ untilMs: 60_000 }, undefined]);
  const last = begin(overlay, 60_001).x;
  dropExpired(last);
  expect(last.docs.get(keyOf('pair/a'))).toBeUndefined();
});
