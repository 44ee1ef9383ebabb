import { chat } from '../text/markdown.ts';
import { moment } from '../text/sentence.ts';
import type { OrgId } from '../types/brand.ts';
import type { LocalEvent } from './payload.ts';
import type { Progress } from './turn.ts';

/** Connections take a moment after a start, and a short interruption is no news. */
const steadyMs = 10_000;
/** The others decide while the Service of a restarted replica does not lead to it yet. */
const firstContactMs = 60_000;

/** Validators, with this node. */
export interface Quorum {
  readonly needed: number;
  readonly connected: number;
  /** The number of this replica, if there are replicas. */
  readonly replica?: number;
}

/** As stored, until the receiver has heard of its end. */
interface Outage {
  readonly sinceMs: number;
  readonly isHeard: boolean;
}

/** What one receiver has not heard about the quorum. The chain cannot record that it has none, so this is the view of one node. */
export class QuorumNotices {
  readonly #org: OrgId;
  readonly #local: Progress;
  readonly #name: string;
  #seen: (Quorum & { readonly isLost: boolean; readonly sinceMs: number }) | undefined;
  #hadQuorum = false;

  constructor(org: OrgId, local: Progress, name: string) {
    this.#org = org;
    this.#local = local;
    this.#name = name;
  }

  /** Also on a replica that does not post, which may have to at any time. */
  see(quorum: Quorum, nowMs: number): void {
    const isLost = quorum.connected < quorum.needed;
    this.#seen = { ...quorum, isLost, sinceMs: this.#seen?.isLost === isLost ? this.#seen.sinceMs : nowMs };
    this.#hadQuorum ||= !isLost;
  }

  check(nowMs: number): LocalEvent | undefined {
    if (this.#seen === undefined) return undefined;
    const { needed, connected, replica, isLost, sinceMs } = this.#seen;
    if (nowMs - sinceMs < (replica === undefined || this.#hadQuorum ? steadyMs : firstContactMs)) return undefined;
    const stored = this.#local.json<Outage | null>(this.#name) ?? null;
    const outage = stored ?? (isLost ? { sinceMs, isHeard: false } : null);
    // Stored before it is posted, so that the event has the same id after a crash.
    if (outage !== stored) this.#save(outage);
    if (outage === null || (isLost && outage.isHeard)) return undefined;

    const since = new Date(outage.sinceMs).toJSON();
    const text = (replica === undefined ? textOfNode : textOfReplica)(
      this.#org,
      this.#seen,
      chat(moment(since), nowMs),
    );
    const command = 'kubectl chain status';
    return {
      key: `quorum/${outage.sinceMs}`,
      eventType: isLost ? 'lost' : 'restored',
      text: `${text}. Run: ${command}`,
      data: { connected, needed, since, command, ...(replica !== undefined && { replica }) },
      accepted: () => this.#save(isLost ? { ...outage, isHeard: true } : null),
    };
  }

  #save(outage: Outage | null): void {
    this.#local.save(this.#name, JSON.stringify(outage));
  }
}

function textOfNode(org: OrgId, { needed, connected }: Quorum, since: string): string {
  const reach = `the node of ${org} reaches ${connected} of the ${needed} validators that are needed, itself included`;
  return connected < needed
    ? `the chain has lost its quorum, or this node is cut off from it: since ${since}, ${reach}`
    : `the chain has its quorum back; the node of ${org} had been without it since ${since}`;
}

function textOfReplica(org: OrgId, { needed, connected, replica }: Quorum, since: string): string {
  const reach = `it reaches ${connected} of the ${needed} replicas that are needed, itself included`;
  return connected < needed
    ? `the replicas of ${org} have lost their quorum, or replica ${replica} is cut off from it: since ${since}, ${reach}`
    : `the replicas of ${org} have their quorum back; it had been lost since ${since}`;
}
