import { existsSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { ChainError } from '../../errors/chain-error.ts';
import { copyStore, openStore, openStoreForReading } from '../../store/index.ts';
import { syncDirectory } from '../../files/sync-directory.ts';
import { readNodeConfig } from '../../config/config.ts';
import { readGenesis } from '../genesis-command.ts';
import { backUpStoreFolder, fenceStoreFolder } from '../store-folder.ts';
import { forkKey } from '../../replica/signing/stored-fork.ts';
import {
  boundedFence,
  cometFolderKey,
  fenceKey,
  unboundedFence,
  walCreatedKey,
} from '../../replica/signing/signing-fence.ts';

export interface RestoreOptions {
  readonly config: string;
  /** The operator confirms that this node signed nothing above this height. If absent, the node asks its peers. */
  readonly through?: number;
  /** The same for the store that takes the place of etcd. */
  readonly storeThrough?: number;
}

/**
 * Marks the data folder of a stopped node as restored from a backup, or as one without its log. The node then does not
 * know what it signed later. So it is fenced at first (see `SigningFence`), and begins a new log. Keeps the old log. Throws
 * STORE_NOT_FOUND, STORE_IN_USE.
 */
export async function runRestore({ config: file, through, storeThrough }: RestoreOptions): Promise<void> {
  const config = readNodeConfig(file);
  const genesis = await readGenesis(config.genesisFile);
  if (!existsSync(join(config.dataDir, 'db', 'data.mdb')))
    throw new ChainError('STORE_NOT_FOUND', { dir: config.dataDir });
  const store = await openStore(config.dataDir, { chain: genesis.hash });
  try {
    // In this order, so that the node is fenced after an interruption, and this command can run again.
    await store.local.put(
      fenceKey,
      through === undefined ? unboundedFence('restored') : boundedFence('restored', through),
    );
    const wal = join(config.dataDir, 'wal');
    if (existsSync(wal)) {
      const kept = `${wal}-${Date.now()}`;
      renameSync(wal, kept);
      syncDirectory(config.dataDir);
      console.log(`moved the old consensus log to ${kept}`);
    }
    await store.local.delete(walCreatedKey);
    await store.local.delete(cometFolderKey);
    await store.local.delete(forkKey);
    await fenceStoreFolder(config.dataDir, storeThrough);
    console.log(
      `restored at height ${Math.max(0, store.lastHeight())}. ` +
        (through === undefined
          ? 'After the start, the node only observes until it has passed the height that its peers are working on.'
          : `The node only observes up to height ${through}, and signs from height ${through + 1} on.`),
    );
  } finally {
    await store.close();
  }
}

/**
 * Copies the store of a node, running or not, to a new folder: compacted, without log and keys. To restore it, replace the data folder with it and
 * run `chain-node restore`. Throws NODE_FILE_EXISTS, STORE_NOT_FOUND.
 */
export async function runBackup(options: { readonly config: string; readonly out: string }): Promise<void> {
  const config = readNodeConfig(options.config);
  const genesis = await readGenesis(config.genesisFile);
  if (existsSync(options.out)) throw new ChainError('NODE_FILE_EXISTS', { file: options.out });
  await copyStore(config.dataDir, options.out);
  await backUpStoreFolder(config.dataDir, options.out);
  const copy = await openStoreForReading(options.out, { chain: genesis.hash });
  try {
    console.log(`copied the chain up to height ${Math.max(0, copy.lastHeight())} to ${options.out}`);
  } finally {
    await copy.close();
  }
}
