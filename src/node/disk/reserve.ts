import { statfsSync } from 'node:fs';
import { ChainError } from '../../errors/chain-error.ts';
import type { NodeCore } from '../core.ts';

const MIB = 1024 * 1024;
/** A full spool, and tens of thousands of votes and governed changes. */
const RESERVE_BYTES_MAX = 256 * MIB;
const RESERVE_SHARE_MAX = 1 / 4;
/** The reserve stays closed until this much more is free, so that it does not open and close with each file of the spool. */
const REOPEN_FACTOR = 1.1;

interface Deps extends Pick<NodeCore, 'info' | 'warn'> {
  readonly dataDir: string;
  readonly organisations: () => number;
}

/**
 * Keeps the end of the disk for votes and governed changes: other writes then pass as in an outage. Only for a chain of one organisation, whose replicas fill their disks together. In a committee,
 * a node must store the blocks of the others anyway, and its webhook must not let the other webhooks wait.
 */
export class DiskReserve {
  readonly #deps: Deps;
  #isReached = false;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Null while there is room for everything. Asks the kernel each time, which takes microseconds. */
  reason(): ChainError | null {
    const { freeBytes, reserveBytes } = this.#space();
    const isReached = freeBytes < reserveBytes * (this.#isReached ? REOPEN_FACTOR : 1);
    const reason = isReached ? new ChainError('STORE_RESERVE', { freeMiB: Math.floor(freeBytes / MIB) }) : null;
    if (isReached !== this.#isReached) this.#log(reason);
    this.#isReached = isReached;
    return reason;
  }

  /** The spool may take half of the reserve. */
  hasRoomForSpool(): boolean {
    const { freeBytes, reserveBytes } = this.#space();
    return freeBytes >= reserveBytes / 2;
  }

  /** For the status of the node; empty if there is none. */
  warning(): string {
    const reason = this.reason();
    return reason === null ? '' : `${reason.message}. ${reason.remedy}`;
  }

  #space(): { readonly freeBytes: number; readonly reserveBytes: number } {
    const noReserve = { freeBytes: 0, reserveBytes: 0 };
    if (this.#deps.organisations() > 1) return noReserve;
    try {
      const { bavail, blocks, bsize } = statfsSync(this.#deps.dataDir);
      return {
        freeBytes: bavail * bsize,
        reserveBytes: Math.min(RESERVE_BYTES_MAX, blocks * bsize * RESERVE_SHARE_MAX),
      };
    } catch {
      // The next write reports a failed disk.
      return noReserve;
    }
  }

  #log(reason: ChainError | null): void {
    if (reason === null) this.#deps.info('the disk has room again', {});
    else this.#deps.warn(reason.message, { code: reason.code, remedy: reason.remedy });
  }
}
