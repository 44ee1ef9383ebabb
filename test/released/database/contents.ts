import { createHash } from 'node:crypto';
import type { NodeDatabase } from '../../../src/db/index.ts';

const ALL = { limit: 10_000 };
const upTo = (count: number): number[] => Array.from({ length: count }, (_, i) => i);

/** The number of the values, and the start of a hash over all of them. */
export function fingerprint(values: readonly unknown[]): string {
  const hash = createHash('sha256');
  for (const value of values) hash.update(value instanceof Uint8Array ? value : JSON.stringify(value ?? null));
  return `${values.length} ${hash.digest('hex').slice(0, 16)}`;
}

/** What a node reads from a database, by fingerprints. */
export function contentsOf(store: NodeDatabase): Readonly<Record<string, string>> {
  const heights = upTo(store.lastHeight()).map((i) => i + 1);
  const leaves = upTo(store.state(store.lastHeight())?.logSize ?? 0);
  const bodies = [...store.bodyHashes()].sort();
  return {
    blocks: fingerprint(heights.map((height) => store.block(height))),
    certificates: fingerprint(heights.map((height) => store.certificate(height))),
    leaves: fingerprint(leaves.map((index) => store.readLeaf(index))),
    state: fingerprint(store.filledBuckets().map((bucket) => store.readBucket(bucket))),
    index: fingerprint(store.index('kind', 'mutation', ALL)),
    orderedIndex: fingerprint(store.indexRange('time', {}, ALL)),
    bodies: fingerprint(bodies.map((hash) => store.getBody(hash))),
    bodyInfos: fingerprint(bodies.map((hash) => store.bodyInfo(hash))),
    expiries: fingerprint(store.expiredBodies(2 ** 47, ALL.limit)),
  };
}
