import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readNodeConfig, type NodeConfig } from '../../config/config.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { noteBackup } from '../../files/last-backup.ts';
import { removeAbandonedScratch } from '../../files/scratch-dir.ts';
import { syncDirectory } from '../../files/sync-directory.ts';
import type { LoadedGenesis } from '../../ledger/index.ts';
import { abandonReceipts } from '../../replica/receipts/completeness.ts';
import { forgetPendingLosses, notePendingLoss, type PendingLoss } from '../../replica/signing/loss-report.ts';
import {
  boundedFence,
  cometFolderKey,
  fenceKey,
  replicaKey,
  unboundedFence,
  walCreatedKey,
} from '../../replica/signing/signing-fence.ts';
import { forkKey } from '../../replica/signing/stored-fork.ts';
import { openDatabase, ProcessLock } from '../../db/index.ts';
import { readGenesis } from '../genesis-command.ts';
import { fenceStoreFolder } from '../store-folder.ts';
import { Overflow } from './overflow.ts';
import { printedProgress } from './progress.ts';
import { adopt, setAside, stage, type ArchiveKeys } from './staging.ts';
import { presentHead, storedHead, type PresentHead, type StoredHead } from './stored-head.ts';

export interface RestoreOptions extends ArchiveKeys {
  readonly config: string;
  /** The backup. If absent, the data directory already has it, or has only lost its log. */
  readonly from?: string;
  /** The operator confirms that this node signed nothing above this height. If absent, the node asks its peers. */
  readonly through?: number;
  /** The same for the store that takes the place of etcd. */
  readonly storeThrough?: number;
  /** The reason for which the operator gives up the blocks that no node has any more. */
  readonly acceptDataLoss?: string;
  /** Another replica runs, or was restored first. So this one never records a loss, and a copy does not count as a backup. */
  readonly asReplica?: boolean;
}

interface Plan {
  readonly height: number;
  readonly through: number | undefined;
  readonly storeThrough: number | undefined;
  readonly loss: PendingLoss | undefined;
}

interface Restored extends Plan {
  readonly release?: () => void;
}

/** These refer to blocks that were given up. */
const AHEAD_OF_BACKUP = ['spool', 'owed', 'cometbft'];

/**
 * Restores a stopped node. The node does not know what it signed after the backup, so it is fenced at first (see `SigningFence`), and begins a new log.
 * Throws STORE_NOT_FOUND, STORE_IN_USE and the BACKUP errors.
 */
export async function runRestore(options: RestoreOptions): Promise<void> {
  const config = readNodeConfig(options.config);
  const genesis = await readGenesis(config.genesisFile);
  const kept = join(config.dataDir, `replaced-${Date.now()}`);
  const { height, through, loss, release } =
    options.from === undefined
      ? await restoreInPlace(config, genesis, options, kept)
      : await restoreFrom(options.from, config, genesis, options, kept);
  if (existsSync(kept)) console.log(`kept the replaced files in ${kept}`);
  console.log(
    `restored at height ${height}. ` +
      (through === undefined
        ? 'Once started, the node signs nothing until it has passed the height that its peers are working on.'
        : `The node signs nothing up to height ${through}, and signs from height ${through + 1} on.`),
  );
  release?.();
  if (loss === undefined || options.asReplica === true) return;
  console.log(
    `All blocks after height ${loss.height} are lost. The node records this loss in the log as soon as the rules of the chain allow it. Members who have seen one of these blocks must run: kubectl chain trust accept-loss`,
  );
  if (config.engine !== undefined)
    console.log(`If the chain runs on CometBFT, set engine.restartHeight to ${loss.height + 1}.`);
  if (config.webhook !== undefined && !existsSync(join(config.dataDir, 'cluster-keys')))
    console.error(
      'warning: copy cluster-keys from the old data directory: the webhook needs it, and it is not in this backup',
    );
}

async function restoreInPlace(
  { dataDir, replica }: NodeConfig,
  genesis: LoadedGenesis,
  options: RestoreOptions,
  kept: string,
): Promise<Restored> {
  const plan = planOf(await storedHead(dataDir, genesis), undefined, options, replica);
  await fence(dataDir, genesis, plan, options);
  if (plan.loss !== undefined) setAside(dataDir, AHEAD_OF_BACKUP, kept);
  return plan;
}

async function restoreFrom(
  from: string,
  config: NodeConfig,
  genesis: LoadedGenesis,
  options: RestoreOptions,
  kept: string,
): Promise<Restored> {
  const { dataDir, org } = config;
  const staged = join(dataDir, 'restoring');
  const [overflow, progress] = [new Overflow(dataDir, join(staged, 'data')), printedProgress()];
  mkdirSync(dataDir, { recursive: true, mode: 0o700 });
  const lock = await ProcessLock.take(dataDir);
  try {
    rmSync(staged, { recursive: true, force: true });
    for (const parent of [dataDir, tmpdir()]) removeAbandonedScratch(parent);
    await stage(from, { staged, overflow, progress }, org, genesis, { ...options, meshKeyFile: config.peer.key });
    // The present database may be damaged in any way.
    const present = await presentHead(dataDir, genesis).catch(() => undefined);
    const head = await storedHead(join(staged, 'data'), genesis);
    const plan = planOf(head, present, options, config.replica);
    const isLossAccepted = plan.loss !== undefined || options.acceptDataLoss !== undefined;
    if (overflow.deletesDatabase && present !== undefined && present.height > head.height && !isLossAccepted)
      throw new ChainError('BACKUP_UNSAFE', {
        reason:
          `the current database has height ${present.height}, the backup only ${head.height}, and the volume has no room for both. ` +
          'Grow the volume, or, if peers have the later blocks, add --accept-data-loss REASON to delete the current database',
      });
    await fence(join(staged, 'data'), genesis, plan, options);
    await overflow.moveToVolume(progress);
    if (plan.loss !== undefined) setAside(dataDir, AHEAD_OF_BACKUP, kept);
    const release = adopt(staged, kept, config);
    overflow.finish();
    if (options.asReplica !== true || plan.loss !== undefined) noteBackup(dataDir, head.timeMs);
    return { ...plan, release };
  } finally {
    rmSync(staged, { recursive: true, force: true });
    overflow.removeScratch();
    lock.release();
  }
}

/** Blocks are lost only if no peer has them: the node is the only validator, or all restore and name the height of their newest backup. */
function planOf(backup: StoredHead, present: PresentHead | undefined, options: RestoreOptions, replica: number): Plan {
  const { height, timeMs, validators } = backup;
  const { through, storeThrough, acceptDataLoss: reason } = options;
  const unsafe = (why: string): ChainError => new ChainError('BACKUP_UNSAFE', { reason: why });
  const withoutLoss = { height, through, storeThrough, loss: undefined };
  // A new replica begins with a copy of the only validator, which goes on running.
  if (validators > 1 || replica > 0) {
    if (reason === undefined || through === undefined) return withoutLoss;
    if (through < height) throw unsafe(`--through is ${through}, but the backup has height ${height}`);
    return { ...withoutLoss, loss: { height: through, untilMs: Date.now(), reason } };
  }
  if (options.asReplica === true)
    throw unsafe(
      'the backup was made when there was only a single node, so replica 0 would extend the log without the other replicas. Copy a running replica instead',
    );
  // With --through, the operator says that all of the company's own replicas are given up.
  if (present !== undefined && present.validators > 1 && !(present.hasReplicas && through !== undefined))
    throw unsafe(
      'other validators have joined since the backup, and the restored node would extend the log without them',
    );
  // On the only node, --through also accepts the loss, because no peer can decide the heights up to it.
  const accepted = reason ?? (through === undefined ? undefined : `restore --through ${through}`);
  if (accepted !== undefined)
    return { ...withoutLoss, through: height, loss: { height, untilMs: Date.now(), reason: accepted } };
  const seen = present && present.height > height ? `; the current database has height ${present.height}` : '';
  throw new ChainError('BACKUP_DATA_LOSS', { height, time: new Date(timeMs).toISOString(), seen });
}

async function fence(
  dataDir: string,
  genesis: LoadedGenesis,
  { through, storeThrough, loss }: Plan,
  { asReplica = false }: RestoreOptions,
): Promise<void> {
  const store = await openDatabase(dataDir, { chain: genesis.hash });
  try {
    // In this order, so that the node is fenced after an interruption, and this command can run again.
    if (asReplica) await forgetPendingLosses(store.local);
    else if (loss !== undefined) await notePendingLoss(store.local, loss);
    await store.local.put(
      fenceKey,
      through === undefined ? unboundedFence('restored') : boundedFence('restored', through),
    );
    if (loss !== undefined) await abandonReceipts(store.local);
    const wal = join(dataDir, 'wal');
    if (existsSync(wal)) {
      const kept = `${wal}-${Date.now()}`;
      renameSync(wal, kept);
      syncDirectory(dataDir);
      console.log(`moved the old consensus log to ${kept}`);
    }
    await store.local.delete(walCreatedKey);
    await store.local.delete(cometFolderKey);
    await store.local.delete(forkKey);
    await store.local.delete(replicaKey);
    await fenceStoreFolder(dataDir, storeThrough);
  } finally {
    await store.close();
  }
}
