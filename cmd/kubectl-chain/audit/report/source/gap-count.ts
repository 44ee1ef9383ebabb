import type { LoggedRecord } from '../../../../../src/client/log-range.ts';
import { spoolsKey } from '../../../../../src/modules/admission/state-keys.ts';
import { documentsOf, type Source } from './source.ts';

/** Compares the gap marks that were found in the log with the totals of each node in the state. */
export class GapCount {
  readonly #unseen = new Map<string, { gaps: number; lost: number; openSinceMs: number | null }>();

  /** Of all nodes that were validators up to this time, also if they have left. */
  static async of(source: Source, timeMs: number): Promise<GapCount> {
    const sets = (await source.validatorSets()).filter(({ fromMs }) => fromMs <= timeMs);
    const nodes = [...new Set(sets.flatMap(({ validators }) => validators.map(({ id }) => id)))];
    const count = new GapCount();
    for (const [i, totals] of (await documentsOf(source, nodes.map(spoolsKey))).entries())
      if (totals !== undefined && totals.gaps + totals.lost > 0) count.#unseen.set(nodes[i] as string, { ...totals });
    return count;
  }

  get isComplete(): boolean {
    return this.#unseen.size === 0;
  }

  /** Whether these records have all the marks that are still unseen. It adds none of them. */
  isCompletedBy(records: readonly LoggedRecord[]): boolean {
    const trial = new GapCount();
    for (const [node, totals] of this.#unseen) trial.#unseen.set(node, { ...totals });
    for (const record of records) trial.add(record);
    return trial.isComplete;
  }

  /** In the order of the log. */
  add({ transaction: { payload } }: LoggedRecord): void {
    if (payload.kind !== 'spooled-record') return;
    const unseen = this.#unseen.get(payload.node);
    for (const mark of payload.entries) {
      if (unseen === undefined || !('gap' in mark)) continue;
      if (mark.gap === 'open') unseen.gaps -= 1;
      else unseen.lost -= mark.count ?? 0;
      const openSinceMs = mark.gap === 'open' ? mark.atMs : null;
      if (unseen.gaps === 0 && unseen.lost === 0 && openSinceMs === unseen.openSinceMs)
        this.#unseen.delete(payload.node);
    }
  }
}
