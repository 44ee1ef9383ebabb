import { timeSlicer } from '../time-slicer.ts';

const CONCURRENCY = 16;
/** A first list can have thousands of objects, and the webhook and consensus share this thread. */
const SLICE_MS = 20;

interface Deps<T> {
  /** The items of the next round; undefined if none can be worked on yet. */
  readonly begin: () => T[] | undefined;
  readonly work: (item: T) => Promise<void>;
  /** Called after each round, because `run` never resolves while rounds are slower than new calls. */
  readonly onEnd: () => void;
  readonly now: () => number;
}

/** Works through a queue, one round at a time. A call during a round causes one further round. */
export class Rounds<T> {
  /** The last error of the last round; empty if it had none. */
  defect = '';
  readonly #deps: Deps<T>;
  #isWorking = false;
  #isDue = false;
  #isClosed = false;

  constructor(deps: Deps<T>) {
    this.#deps = deps;
  }

  async run(): Promise<void> {
    this.#isDue = true;
    if (this.#isWorking) return;
    this.#isWorking = true;
    try {
      while (this.#isDue) {
        this.#isDue = false;
        await this.#round();
        this.#deps.onEnd();
      }
    } finally {
      this.#isWorking = false;
    }
  }

  /** No further item is begun, even in a round that is under way. */
  close(): void {
    this.#isClosed = true;
  }

  async #round(): Promise<void> {
    const queue = this.#deps.begin();
    if (queue === undefined) return;
    let defect = '';
    const yieldIfDue = timeSlicer(SLICE_MS, this.#deps.now);
    const work = async (): Promise<void> => {
      for (let next = queue.shift(); next !== undefined && !this.#isClosed; next = queue.shift()) {
        await this.#deps.work(next).catch((error: Error) => (defect = error.message));
        if (queue.length > 0) await yieldIfDue();
      }
    };
    await Promise.all(Array.from({ length: CONCURRENCY }, work));
    this.defect = defect;
  }
}
