import { textAt, workloadPair, withoutNullTimestamps } from '../../change/index.ts';
import { listAt } from '../../change/json.ts';
import { canonicalJson, toHex } from '../../codec/index.ts';
import { nativeBackend } from '../../crypto/index.ts';
import type { NodeDatabase } from '../../db/index.ts';
import type { MutatedObject } from '../drift/template-match.ts';

const PREFIX = 'mutators/verdict/';

export interface Verdict {
  readonly uid: string;
  readonly group: string;
  readonly resource: string;
  /** Earlier releases stored none. */
  readonly namespace?: string;
  /** The version that was judged. */
  readonly version: string;
  /** Equal for objects of one owner that run the same. */
  readonly workload: string;
  readonly isExcused: boolean;
  /** Hashes of the unapproved editions that may have changed it. */
  readonly suspects: readonly string[];
}

/** What was decided about objects that differ from their template. It is kept over restarts, because a Pod outlives the mutators of its creation. */
export class Verdicts {
  readonly #local: NodeDatabase['local'];
  readonly #byUid: Map<string, Verdict>;

  constructor(local: NodeDatabase['local']) {
    this.#local = local;
    const stored = local.names(PREFIX).flatMap((name) => local.json<Verdict>(name) ?? []);
    const oldestFirst = stored.toSorted((a, b) => Number(BigInt(a.version) - BigInt(b.version)));
    this.#byUid = new Map(oldestFirst.map((verdict) => [verdict.uid, verdict]));
  }

  /** Oldest first. */
  all(): readonly Verdict[] {
    return [...this.#byUid.values()];
  }

  get(uid: string): Verdict | undefined {
    return this.#byUid.get(uid);
  }

  /** The version at which the object was found without an excuse. */
  unexcusedAt(uid: string): bigint | undefined {
    const verdict = this.#byUid.get(uid);
    return verdict?.isExcused === false ? BigInt(verdict.version) : undefined;
  }

  excuses(workload: string): boolean {
    return this.#byUid.values().some((verdict) => verdict.isExcused && verdict.workload === workload);
  }

  save(verdict: Verdict): void {
    const [name, text] = [PREFIX + verdict.uid, JSON.stringify(verdict)];
    this.#byUid.set(verdict.uid, verdict);
    if (this.#local.text(name) !== text) this.#local.save(name, text);
  }

  forget(uid: string): void {
    this.#byUid.delete(uid);
    // This fails only while the node stops, and the next process then forgets it again.
    this.#local.delete(PREFIX + uid).catch(() => undefined);
  }
}

export function workloadHash({ object, owners: [owner = {}] }: MutatedObject): string {
  const uids = listAt(object, 'metadata', 'ownerReferences').map((reference) => textAt(reference, 'uid'));
  const [, made] = workloadPair(withoutNullTimestamps(object), owner);
  return toHex(nativeBackend.sha256(canonicalJson([uids, made])));
}
