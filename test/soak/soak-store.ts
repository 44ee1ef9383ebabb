import { statSync } from 'node:fs';
import { join } from 'node:path';
import { beat, filesOf, forgetfulLimits } from '../unit/etcd/heartbeats.ts';
import { startStores } from '../unit/etcd/stores.ts';

const [rounds, perRound] = [100, 10_000];
/** The heartbeats have 800 MB, and each is written to the log, to a block and to the history. */
const folderBytesMax = 200 * 1024 * 1024;

/** The folder of the store stops growing under a million heartbeats. */
export async function soak(): Promise<Readonly<Record<string, number>>> {
  const cluster = await startStores({ limits: forgetfulLimits });
  try {
    const sizes = await beat(cluster, rounds, perRound);
    const [halfway = 0, atEnd = 0] = [sizes[rounds / 2], sizes.at(-1)];
    const folderBytes = filesOf(join(cluster.plan.dir, 'org-0')).reduce((sum, file) => sum + statSync(file).size, 0);
    if (atEnd > 1.5 * halfway || folderBytes > folderBytesMax)
      throw new Error(`the folder has ${folderBytes} bytes, and its database grew: ${sizes.join(', ')}`);
    return { heartbeats: rounds * perRound, halfway, atEnd, folderBytes };
  } finally {
    await cluster.stop();
  }
}
