import { utf8Decode, utf8Encode } from '../../codec/index.ts';
import { lastBackupMs, lastJobUpload, noteBackup, noteJobUpload, type JobUpload } from '../../files/last-backup.ts';
import type { PeerNetwork } from '../../ports/network.ts';
import type { ValidatorId } from '../../types/brand.ts';
import type { BackgroundTask } from '../core.ts';

const TELL_EVERY_MS = 5_000;
const TIMEOUT_MS = 2_000;
/** A time from a clock that was far ahead must not hide every later backup. */
const AHEAD_MAX_MS = 300_000;

interface Known {
  readonly backupMs: number | null;
  readonly upload: JobUpload | null;
}

interface Deps {
  readonly dataDir: string;
  readonly network: Pick<PeerNetwork, 'connected' | 'request'>;
  readonly replicas: () => readonly ValidatorId[];
  readonly now: () => number;
}

/** The backup of any replica counts for all. So they tell each other of the newest backup and the newest upload, and each keeps these on its volume. */
export class LastBackups implements BackgroundTask {
  readonly #deps: Deps;
  #timer: NodeJS.Timeout | undefined;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  start(): void {
    this.#timer = setInterval(() => void this.exchange(), TELL_EVERY_MS);
    void this.exchange();
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  get known(): Known {
    const { dataDir } = this.#deps;
    return this.#plausible({ backupMs: lastBackupMs(dataDir), upload: lastJobUpload(dataDir) });
  }

  async uploaded(upload: JobUpload): Promise<void> {
    this.#learn({ backupMs: upload.timeMs, upload });
    await this.exchange();
  }

  /** Afterwards, this replica and each that has answered know what either knew. */
  async exchange(): Promise<void> {
    const { network, replicas } = this.#deps;
    const peers = replicas().filter((peer) => network.connected().includes(peer));
    const ask = async (peer: ValidatorId): Promise<void> =>
      this.#learn(decode(await network.request(peer, 'last-backups', encode(this.known), TIMEOUT_MS)));
    await Promise.allSettled(peers.map(ask));
  }

  /** Another company's node learns and changes nothing. */
  serve(from: ValidatorId, request: Uint8Array): Uint8Array {
    if (!this.#deps.replicas().includes(from)) return encode({ backupMs: null, upload: null });
    this.#learn(decode(request));
    return encode(this.known);
  }

  #learn(told: Known): void {
    const [{ backupMs, upload }, here] = [this.#plausible(told), this.known];
    if (backupMs !== null && backupMs > (here.backupMs ?? 0)) noteBackup(this.#deps.dataDir, backupMs);
    if (upload !== null && upload.timeMs > (here.upload?.timeMs ?? 0)) noteJobUpload(this.#deps.dataDir, upload);
  }

  #plausible({ backupMs, upload }: Known): Known {
    const limitMs = this.#deps.now() + AHEAD_MAX_MS;
    return {
      backupMs: (backupMs ?? 0) <= limitMs ? backupMs : null,
      upload: (upload?.timeMs ?? 0) <= limitMs ? upload : null,
    };
  }
}

const encode = (known: Known): Uint8Array => utf8Encode(JSON.stringify(known));
const decode = (bytes: Uint8Array): Known => JSON.parse(utf8Decode(bytes)) as Known;
