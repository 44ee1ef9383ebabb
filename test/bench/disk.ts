import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { atEachSize, PAGE, RecordPages } from './audit.ts';
import { benchWrites } from './disk-writes.ts';
import { print } from './figure.ts';
import { anonymousBytes, bytesOnDisk } from './process-usage.ts';

const SETTLE_MS = 5_000;
const PAGES_READ = 100;

/** What a node's store takes on the disk for each record, and of memory that the kernel cannot take back, with logs of growing size. */
export async function benchDisk(args: readonly string[]): Promise<void> {
  if (args.length === 0 || args.includes('--writes')) await benchWrites(args);
  if (args.includes('--writes')) return;
  await atEachSize(args, async (records, node) => {
    // Somebody reads all over the log, and whatever the node keeps of that counts too.
    const pages = new RecordPages(node);
    for (let page = 1; page <= PAGES_READ; page += 1)
      await pages.ask(`?limit=${PAGE}&before=${Math.floor((records * page) / PAGES_READ)}`);
    pages.close();
    await sleep(SETTLE_MS);
    const used = bytesOnDisk(join(node.files.dataDir, 'db'));
    const subject = `${records} records`;
    print({ bench: 'disk', subject, metric: 'store, bytes a record', value: used / records, unit: 'B' });
    print({
      bench: 'disk',
      subject,
      metric: 'anonymous memory of the node',
      value: anonymousBytes(node.run.pid) / 1e6,
      unit: 'MB',
    });
  });
}
