import type { NodeDatabase } from '../db/index.ts';
import type { OrgId } from '../types/brand.ts';
import type { LocalEvent } from './payload.ts';

/** Connections take a moment after a start, and a short interruption is no news. */
const steadyMs = 10_000;

/** Validators, with this node. */
export interface Quorum {
  readonly needed: number;
  readonly connected: number;
}

/** As stored, until the receiver has heard of its end. */
interface Outage {
  readonly sinceMs: number;
  readonly isHeard: boolean;
}

/** What one receiver has not heard about the quorum. The chain cannot record that it has none, so this is the view of one node. */
export class QuorumNotices {
  readonly #org: OrgId;
  readonly #local: Pick<NodeDatabase['local'], 'json' | 'save'>;
  readonly #name: string;
  #outage: Outage | null;
  #seen: { readonly isLost: boolean; readonly sinceMs: number } | undefined;

  constructor(org: OrgId, local: Pick<NodeDatabase['local'], 'json' | 'save'>, name: string) {
    this.#org = org;
    this.#local = local;
    this.#name = name;
    this.#outage = local.json<Outage | null>(name) ?? null;
  }

  check({ needed, connected }: Quorum, nowMs: number): LocalEvent | undefined {
    const isLost = connected < needed;
    if (this.#seen?.isLost !== isLost) this.#seen = { isLost, sinceMs: nowMs };
    if (nowMs - this.#seen.sinceMs < steadyMs) return undefined;
    // Stored before it is posted, so that the event has the same id after a crash.
    if (isLost && this.#outage === null) this.#save({ sinceMs: this.#seen.sinceMs, isHeard: false });
    const outage = this.#outage;
    if (outage === null || (isLost && outage.isHeard)) return undefined;

    const since = new Date(outage.sinceMs).toJSON();
    const reach = `the node of ${this.#org} reaches ${connected} of the ${needed} validators that are needed, itself included`;
    const text = isLost
      ? `the chain has lost its quorum, or this node is cut off from it: since ${since}, ${reach}`
      : `the chain has its quorum back, which the node of ${this.#org} had missed since ${since}`;
    const command = 'kubectl chain status';
    return {
      key: `quorum/${outage.sinceMs}`,
      eventType: isLost ? 'lost' : 'restored',
      text: `${text}. Run: ${command}`,
      data: { connected, needed, since, command },
      accepted: () => this.#save(isLost ? { ...outage, isHeard: true } : null),
    };
  }

  #save(outage: Outage | null): void {
    this.#outage = outage;
    this.#local.save(this.#name, JSON.stringify(outage));
  }
}
