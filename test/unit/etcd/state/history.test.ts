import { describe, expect, it } from 'vitest';
import { History } from '../../../../src/etcd/state/history.ts';
import type { Entry } from '../../../../src/etcd/state/state.ts';
import { Prng } from '../../../sim/world/prng.ts';

const entryOf = (key: string, modRevision: number, version: number): Entry => ({
  ...{ key, modRevision, version, createRevision: 0, lease: 0 },
  ...{ org: '', valueHash: '', bytes: 1, position: 0 },
});

describe('the history of the store', () => {
  it('answers like a list of all changes, and forgets each entry once', () => {
    const prng = new Prng(1);
    const history = new History();
    const all: Entry[] = [];
    const forgotten: Entry[] = [];
    const anyKey = (): string => `k${prng.below(1_500)}`;
    const liveAt = (revision: number): Entry[] =>
      [...new Map(all.slice(0, revision).map((entry) => [entry.key, entry])).values()]
        .filter(({ version }) => version > 0)
        .sort((a, b) => (a.key < b.key ? -1 : 1));
    for (let round = 0; round < 10; round += 1) {
      const compacted = all.length;
      for (let i = 0; i < 500; i += 1) {
        const key = anyKey();
        const entry = entryOf(key, all.length + 1, history.get(key) !== undefined && prng.chance(0.5) ? 0 : 1);
        all.push(entry);
        history.add(entry);
      }
      forgotten.push(...history.forgetBelow(compacted, prng.between(300, 900)));
      const revision = prng.between(compacted, all.length);
      const [key = '', end = ''] = [anyKey(), anyKey()].sort();
      const found: Entry[] = [];
      history.scan({ key, end }, revision, (entry) => found.push(entry) > 0);
      expect(found).toEqual(liveAt(revision).filter((entry) => entry.key >= key && entry.key < end));
      const changes = history.changes({ key: '', end: '\0' }, compacted, Infinity);
      expect(changes.map(({ entry }) => entry)).toEqual(all.slice(Math.max(0, compacted - 1)));
      expect(changes.filter(({ entry, previous }) => entry.version === 0 && previous === undefined)).toEqual([]);
    }
    forgotten.push(...history.forgetBelow(Infinity, Infinity));
    expect(new Set(forgotten).size).toBe(forgotten.length);
    expect([history.bytes, all.length - forgotten.length]).toEqual(Array(2).fill(liveAt(all.length).length));
  });
});
