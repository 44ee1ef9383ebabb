import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { StoreReplica } from '../../../src/etcd/replica/replica.ts';
import type { Stores } from './stores.ts';

export const forgetfulLimits = { blocksBytes: 256 * 1024, blocksKeptMs: 0 };
const kubelets = 200;
const lease = Buffer.alloc(800, 'heartbeat');

export function filesOf(dir: string): string[] {
  const entries = readdirSync(dir, { recursive: true, withFileTypes: true });
  return entries.filter((entry) => entry.isFile()).map(({ parentPath, name }) => join(parentPath, name));
}

/** Writes heartbeats in rounds, compacts after each as an API server does, and returns the size of the first node's database after each round. */
export async function beat({ stores, plan }: Stores, rounds: number, perRound: number): Promise<number[]> {
  const store = stores[0] as StoreReplica;
  const sizes: number[] = [];
  for (let round = 0; round < rounds; round += 1) {
    for (let sent = 0; sent < perRound; sent += kubelets)
      await Promise.all(
        Array.from({ length: kubelets }, (_, i) =>
          store.write({ key: `node-${i}`, compare: null, value: lease, lease: 0 }),
        ),
      );
    await store.compact(store.revision);
    const isPruned = (): boolean =>
      store.blockBytes <= forgetfulLimits.blocksBytes && store.sizeBytes < 2 * kubelets * lease.length;
    while (!isPruned()) await sleep(20);
    sizes.push(statSync(join(plan.dir, 'org-0', 'db', 'data.mdb')).size);
  }
  return sizes;
}
