import { existsSync, statfsSync } from 'node:fs';
import { enableCompileCache, getCompileCacheDir } from 'node:module';
import { join } from 'node:path';

/** The cache only saves time, so it must not use the last free space, which the log needs. */
const freeBytesMin = 1024 * 1024 * 1024;

/**
 * Stores compiled code, about 8 MB, beside the log, and uses it at the next start: imports then take a third of the CPU time. You may delete it
 * at any time. Anybody who can write there can run code as the node, so it is never in a shared directory. The first start only creates the directory, if
 * there is enough space. Call this before large imports, and `flushCompileCache` after them.
 */
export function useCompileCache(dataDir: string): void {
  if (existsSync(dataDir)) {
    const { bavail, bsize } = statfsSync(dataDir);
    if (bavail * bsize >= freeBytesMin) enableCompileCache(join(dataDir, 'compiled'));
  }
  // The thread that reads large admission requests uses it too.
  const folder = getCompileCacheDir();
  if (folder !== undefined) process.env['NODE_COMPILE_CACHE'] = folder;
}
