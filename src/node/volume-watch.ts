import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { lateBackup } from '../client/problems/backups.ts';
import { offered, onNode, plainLine, warning } from '../client/problems/problem.ts';
import { named, say, words } from '../text/sentence.ts';
import { quantityThousandths } from '../codec/quantity.ts';
import { storeDirOf, type NodeConfig } from '../config/config.ts';
import { databaseFolder, type NodeDatabase } from '../db/index.ts';
import { diskSpaceAt, fileBytes, quantityText } from '../files/disk-space.ts';
import { lastBackupMs, lastJobUpload, lastUploadMs } from '../files/last-backup.ts';
import { removeAbandonedScratch } from '../files/scratch-dir.ts';
import { DAY_MS, type LastingProblem } from '../notify/conditions.ts';
import type { VolumeStatus } from '../ports/api-backend.ts';
import type { BackgroundTask } from './core.ts';
import { bytesWritten, largestShares, summed, topWriters, type BytesByUser } from './top-writers.ts';
import { forecast, withSample, type Forecast, type Sample } from './volume-forecast.ts';

const SAMPLES_KEY = 'volume-samples';
const CHECK_EVERY_MS = 60_000;
const HOUR_MS = 3_600_000;
const WEEK_MS = 7 * DAY_MS;
/** The writers are counted again when the log has grown by this share of what was counted. */
const RECOUNT_GROWTH = 0.1;
const SEE_UPLOAD_PODS = say`See why: ${offered('list-pods', 'kubectl describe pods -A -l app.kubernetes.io/name=kubectl-chain-upload')}`;

interface Deps {
  readonly config: Pick<NodeConfig, 'file' | 'org' | 'dataDir' | 'backup'>;
  readonly store: Pick<NodeDatabase, 'local' | 'readLeaf' | 'storedBodyBytes'>;
  readonly chain: () => { readonly logSize: number; readonly validators: number };
  readonly now: () => number;
  readonly warn: (message: string, details: object) => void;
}

/** Tells, in the status and as conditions, when the volume will be full, and that it has no recent backup. */
export class VolumeWatch implements BackgroundTask {
  readonly #deps: Deps;
  #samples: readonly Sample[];
  readonly #startedMs: number;
  /** What was written since the last sample, up to this size of the log. */
  #counted: { readonly logSize: number; readonly written: BytesByUser } | undefined;
  #byWrites = { from: 0, to: 0, writers: [] as VolumeStatus['writers'] };
  #timer: NodeJS.Timeout | undefined;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#startedMs = deps.now();
    this.#samples = deps.store.local.json<Sample[]>(SAMPLES_KEY) ?? [];
  }

  start(): void {
    this.#timer = setInterval(() => void this.sample(), CHECK_EVERY_MS);
    void this.sample();
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  async sample(): Promise<void> {
    this.#removeAbandonedCopies();
    try {
      const now = this.#measure();
      this.#samples = withSample(this.#samples, now);
      if (this.#samples.at(-1) !== now) return;
      this.#counted = undefined;
      await this.#deps.store.local.put(SAMPLES_KEY, Buffer.from(JSON.stringify(this.#samples)));
    } catch (error) {
      this.#deps.warn('the size of the database was not recorded', { reason: (error as Error).message });
    }
  }

  /** Null if the file system does not answer: the rest of the status is needed most then. */
  status(): VolumeStatus | null {
    try {
      const { isFilling, ...volume } = this.#volume();
      const problems = [
        ...(isFilling ? [this.#filling(volume)] : []),
        ...this.#withoutBackup(),
        ...this.#withoutUpload(),
      ];
      return { ...volume, warnings: problems.map(plainLine), problems };
    } catch {
      return null;
    }
  }

  problems(): readonly LastingProblem[] {
    const volume = this.#volume();
    // A new installation gets a day for its first backup.
    const isNew = this.#deps.now() - (this.#samples[0]?.timeMs ?? Infinity) < DAY_MS && volume.lastBackupMs === null;
    return [
      ...(volume.isFilling ? [this.#filling(volume)] : []),
      ...(isNew ? [] : this.#withoutBackup()),
      ...this.#withoutUpload(),
    ];
  }

  /** A backup that was killed has left its copy on the volume. */
  #removeAbandonedCopies(): void {
    try {
      removeAbandonedScratch(this.#deps.config.dataDir);
    } catch (error) {
      this.#deps.warn('could not remove the temporary copy left by an interrupted backup', {
        reason: (error as Error).message,
      });
    }
  }

  #measure(): Sample {
    const { config, store, chain, now } = this.#deps;
    const { logSize } = chain();
    // The samples of earlier releases have no bytes, so their whole time is counted once.
    const lastCounted = this.#samples.findLast(({ written }) => written !== undefined) ?? this.#samples[0];
    const from = (this.#counted ?? lastCounted)?.logSize ?? logSize;
    this.#counted = { logSize, written: summed(this.#counted?.written ?? [], bytesWritten(store, from, logSize)) };
    const files = [config.dataDir, storeDirOf(config.dataDir)].map((dir) => join(dir, databaseFolder, 'data.mdb'));
    return { timeMs: now(), bytes: files.reduce((sum, file) => sum + fileBytes(file), 0), ...this.#counted };
  }

  #volume(): Omit<VolumeStatus, 'warnings'> & Forecast {
    const { config, store } = this.#deps;
    const [now, space] = [this.#measure(), diskSpaceAt(config.dataDir)];
    const [from, to] = [Math.min(now.logSize, (this.#samples[0] ?? now).logSize), now.logSize];
    if (from !== this.#byWrites.from || to - this.#byWrites.to > RECOUNT_GROWTH * (this.#byWrites.to - from))
      this.#byWrites = { from, to, writers: topWriters(store, from, to) };
    const { writers } = this.#byWrites;
    const writersByBytes = largestShares(summed(...[...this.#samples, now].map(({ written = [] }) => written)));
    return {
      ...space,
      ...forecast(this.#samples, now, space),
      writers,
      writersByBytes,
      lastBackupMs: lastBackupMs(config.dataDir),
    };
  }

  #filling(volume: Omit<VolumeStatus, 'warnings'>): LastingProblem {
    const { totalBytes, freeBytes, bytesPerDay, fullInMs, writersByBytes = [] } = volume;
    const { org, file } = this.#deps.config;
    const [top] = writersByBytes;
    const size = `${Math.ceil((2 * Math.max(totalBytes, claimedBytes(file))) / 2 ** 30)}Gi`;
    const end = fullInMs === null ? '' : say`, and will be full in ${words(roughly(fullInMs))}`;
    const writer = top === undefined ? '' : say`; ${named(top.user)} wrote ${top.percent} % of the bytes`;
    const text = say`the volume of ${named(org)} has ${words(quantityText(freeBytes))} free${end}${writer}`;
    const remedy = say`Enlarge the volume. If the node is a pod, ${onNode(`set --volume-size ${size}`, 'run')}`;
    return {
      ...warning('volume-filling', text, remedy),
      subject: `volume/${org}`,
      state: 'filling',
      remindMs: fullInMs !== null && fullInMs <= WEEK_MS ? DAY_MS : WEEK_MS,
      data: { totalBytes, freeBytes, bytesPerDay, fullInMs },
    };
  }

  get #namedOrg(): string | undefined {
    return this.#deps.chain().validators === 1 ? undefined : this.#deps.config.org;
  }

  #withoutUpload(): readonly LastingProblem[] {
    const { org, backup, dataDir } = this.#deps.config;
    if (backup?.expectUpload !== true) return [];
    const lastMs = backup.job === undefined ? lastUploadMs(backup.dir) : (lastJobUpload(dataDir)?.timeMs ?? null);
    const late = lateBackup(
      'upload',
      { org: this.#namedOrg, everyMs: backup.everyMs, lastMs, startedMs: this.#startedMs },
      this.#deps.now(),
    );
    if (late === undefined) return [];
    const data = { lastUpload: lastMs === null ? null : new Date(lastMs).toISOString() };
    return [{ ...late, remedies: [SEE_UPLOAD_PODS], subject: `backup/${org}/upload`, state: 'overdue', data }];
  }

  /** A node with peers gets its blocks from them, so it needs backups only if it has a schedule. */
  #withoutBackup(): readonly LastingProblem[] {
    const { config, chain, now } = this.#deps;
    const { org, backup, dataDir } = config;
    const lastMs = lastBackupMs(dataDir);
    const late = lateBackup('backup', { org: this.#namedOrg, everyMs: backup?.everyMs, lastMs }, now());
    if (late === undefined || (backup === undefined && chain().validators > 1)) return [];
    const ofSchedule =
      backup?.job === undefined
        ? say`If the scheduled backups are failing, the node's output says why`
        : say`A CronJob fetches the backups on a schedule. ${SEE_UPLOAD_PODS}`;
    const remedy =
      backup === undefined
        ? say`Its volume has the only copy of the log. ${offered('enter-pod', 'kubectl chain node backup FILE', 'Run')}, or see docs/operate/backup.md`
        : ofSchedule;
    const remindMs = backup === undefined ? WEEK_MS : DAY_MS;
    const data = { lastBackup: lastMs === null ? null : new Date(lastMs).toISOString() };
    return [{ ...late, remedies: [remedy], subject: `backup/${org}`, state: 'overdue', remindMs, data }];
  }
}

/** A file system can be smaller than its claim, which cannot shrink. Only a pod has its settings beside its configuration; zero elsewhere. */
function claimedBytes(configFile: string): number {
  try {
    const { storage } = JSON.parse(readFileSync(join(dirname(configFile), 'values.json'), 'utf8')) as {
      storage: { size: string };
    };
    return Number((quantityThousandths(storage.size) ?? 0n) / 1_000n);
  } catch {
    return 0;
  }
}

function roughly(ms: number): string {
  if (ms >= 2 * DAY_MS) return `${Math.floor(ms / DAY_MS)} days`;
  return ms >= 2 * HOUR_MS ? `${Math.floor(ms / HOUR_MS)} hours` : 'less than two hours';
}
