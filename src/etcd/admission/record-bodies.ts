import { setTimeout as sleep } from 'node:timers/promises';
import { verifyBody, type WholeChange } from '../../change/index.ts';
import { nativeBackend } from '../../crypto/index.ts';
import type { FindBody } from '../ports.ts';
import type { RecentRecord } from './recent-records.ts';

/** Longer than a write waits for its record. */
const KEPT_MS = 5_000;
const RETRY_MS = 100;

/** The content of records, from this node or a peer. A check cannot wait for it, and so runs again when `progress` has changed. */
export class RecordBodies {
  progress = 0;
  readonly #find: FindBody;
  /** By record; undefined while it is being fetched. */
  readonly #bodies = new Map<string, WholeChange | undefined>();

  constructor(find: FindBody) {
    this.#find = find;
  }

  get(record: RecentRecord): WholeChange | undefined {
    if (!this.#bodies.has(record.use.id)) void this.#fetch(record);
    return this.#bodies.get(record.use.id);
  }

  isMissing(record: string): boolean {
    return this.#bodies.has(record) && this.#bodies.get(record) === undefined;
  }

  async #fetch({ use: { id }, attestation, node }: RecentRecord): Promise<void> {
    this.#bodies.set(id, undefined);
    const untilMs = performance.now() + KEPT_MS;
    while (performance.now() < untilMs) {
      // A body that does not match its record admits nothing.
      const body = await this.#find(attestation.bodyHash, [node])
        .then((bytes) => bytes && verifyBody(bytes, attestation, nativeBackend.sha256).whole)
        .catch(() => undefined);
      this.#bodies.set(id, body);
      this.progress += 1;
      await sleep(body === undefined ? RETRY_MS : KEPT_MS, undefined, { ref: false });
    }
    this.#bodies.delete(id);
    this.progress += 1;
  }
}
