import { totalmem } from 'node:os';
import { getHeapStatistics } from 'node:v8';
import type { Json } from '../../types/json.ts';
import type { ObserverMemory } from '../../types/observing.ts';

const MIB = 2 ** 20;
/** What a busy node takes without governed objects. */
const NODE_BYTES = 256 * MIB;
/** A new list holds each object a second time, and garbage may double the heap (`heap.ts`). */
const COPIES = 4;
/** So that a node with a very low limit still observes a small namespace. */
const BUDGET_BYTES_MIN = 16 * MIB;
/** Small watches may overdraw the budget by this share, so that one large watch does not stop all others. */
const OVERDRAFT = 0.1;

/** Measured in V8, where an object without a prototype is a hash table. */
const BYTES_OF = { object: 160, property: 32, array: 160, string: 20, tracking: 1_500 };

/** About what an observer's heap holds for an object that it compares. */
export const trackedBytes = (object: Json): number => BYTES_OF.tracking + heapBytes(object);

function heapBytes(value: Json): number {
  if (typeof value === 'string') return BYTES_OF.string + value.length * (/[\u0100-\uffff]/.test(value) ? 2 : 1);
  if (typeof value !== 'object' || value === null) return 0;
  let bytes = Array.isArray(value) ? BYTES_OF.array : BYTES_OF.object;
  for (const member of Object.values(value) as Json[]) bytes += BYTES_OF.property + heapBytes(member);
  return bytes;
}

/** That of the container or the machine. V8 gives its heap half of it, up to 2 GiB (4 from 15 GiB on), and ends the process beyond. */
export function memoryLimitBytes(): number {
  return Math.min(process.constrainedMemory() || Infinity, totalmem(), 2 * getHeapStatistics().heap_size_limit);
}

/** The part of a budget that one watch uses. */
export interface MemoryClaim {
  /** What its objects take, or would take. */
  neededBytes: number;
  /** What it was granted. */
  readonly heldBytes: number;
  fits(bytes: number): boolean;
  /** Sets `heldBytes`, if that fits. */
  hold(bytes: number): boolean;
  release(): void;
}

/** Keeps governed objects from exhausting the node's memory: a killed node would refuse every governed change. */
export class MemoryBudget {
  readonly #limitBytes: number;
  readonly #bytesMax: number;
  readonly #claims = new Set<MemoryClaim>();
  #heldBytes = 0;

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes;
    this.#bytesMax = Math.max(BUDGET_BYTES_MIN, Math.floor((limitBytes - NODE_BYTES) / COPIES));
  }

  claim(): MemoryClaim {
    const claim = {
      neededBytes: 0,
      heldBytes: 0,
      fits: (bytes: number): boolean => {
        const overdraft = OVERDRAFT * this.#bytesMax;
        const freeBytes = this.#bytesMax - this.#heldBytes + (bytes < overdraft / 2 ? overdraft : 0);
        return bytes - claim.heldBytes <= Math.max(0, freeBytes);
      },
      hold: (bytes: number): boolean => {
        if (!claim.fits(bytes)) return false;
        this.#heldBytes += bytes - claim.heldBytes;
        claim.heldBytes = bytes;
        return true;
      },
      release: (): void => {
        claim.hold(0);
        this.#claims.delete(claim);
      },
    };
    this.#claims.add(claim);
    return claim;
  }

  status(): Omit<ObserverMemory, 'uncompared'> {
    const governedBytes = this.#claims.values().reduce((sum, { neededBytes }) => sum + neededBytes, 0);
    return {
      governedBytes,
      governedBytesMax: this.#bytesMax,
      limitBytes: this.#limitBytes,
      neededLimitBytes: NODE_BYTES + COPIES * governedBytes,
    };
  }
}
