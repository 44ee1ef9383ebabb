import type { ApiServerProcess } from '../../kube/api-server-process.ts';
import type { NodeDatabase } from '../../db/index.ts';
import type { FoundAt } from './tracked-object.ts';

const STORED_AS = 'api-server-starts';
/** A new API server tries every ten seconds to create its Lease. */
const leaseWaitMs = 20_000;
/** In a rolling upgrade the first API server writes, and the one that answers this observer may be the last to restart. */
const rolloutWaitMs = 24 * 3_600_000;
/** More than a cluster has API servers, so that a load balancer cannot make an old process look new. */
const identitiesMax = 32;

export type StartVerdict = 'explained' | 'pending' | 'unexplained';

interface Starts {
  readonly identities: readonly string[];
  /** The revision of the cluster when the newest of them was first seen ready. */
  readonly through: string;
}

interface Deps {
  readonly server: ApiServerProcess;
  readonly local: Pick<NodeDatabase['local'], 'text' | 'save'>;
  /** Whether this observer, or f+1 others, have named the object in an open finding. */
  readonly isReported: (uid: string) => boolean;
  /** Milliseconds of a clock that never jumps. */
  readonly now: () => number;
}

/**
 * Tells the writes of a starting API server from imitations. An administrator can copy the user, groups, uid and labels of such a write, but cannot
 * make a process state another start time. So the write is explained only if a new process is seen after it.
 */
export class ApiServerStarts {
  readonly #deps: Deps;
  readonly #final = new WeakMap<FoundAt, StartVerdict>();
  #starts: Starts;
  /** When a known process was last seen to be the only API server. */
  #aloneMs = -Infinity;
  #hasPending = false;

  constructor(deps: Deps) {
    this.#deps = deps;
    const stored = deps.local.text(STORED_AS);
    this.#starts = stored === undefined ? { identities: [], through: '0' } : (JSON.parse(stored) as Starts);
  }

  /** Must run even while nothing is pending: a start that is noticed late would explain every write until then. Throws CLUSTER_REQUEST. */
  async poll(): Promise<void> {
    const { server, local, now } = this.#deps;
    const askedMs = now();
    const identity = await server.identity();
    if (this.#starts.identities.includes(identity)) {
      if (this.#hasPending && !(await server.hasPeers())) this.#aloneMs = askedMs;
      this.#hasPending = false;
      return;
    }
    const revision = await server.revisionOnceReady();
    if (revision === undefined) return;
    const identities = [...this.#starts.identities, identity].slice(-identitiesMax);
    // An administrator decides by RBAC whether this observer learns the start time or only the version. A switch between them is no start.
    const { identities: known, through } = this.#starts;
    const isSwitch = known.length > 0 && known.every((other) => other.startsWith('v') !== identity.startsWith('v'));
    this.#starts = { identities, through: isSwitch ? through : String(revision) };
    local.save(STORED_AS, JSON.stringify(this.#starts));
  }

  /** For a write without a record that a starting API server could have made. Only `pending` changes later. */
  verdict(found: FoundAt): StartVerdict {
    const verdict = this.#final.get(found) ?? this.#judge(found);
    if (verdict === 'pending') this.#hasPending = true;
    else this.#final.set(found, verdict);
    return verdict;
  }

  #judge({ at, seenMs, object }: FoundAt): StartVerdict {
    // The reconciler keeps added rules and subjects, so a start repairs nothing.
    if (this.#deps.isReported(object.uid)) return 'unexplained';
    if (at <= BigInt(this.#starts.through)) return 'explained';
    const isOverdue = this.#aloneMs - seenMs >= leaseWaitMs || this.#deps.now() - seenMs >= rolloutWaitMs;
    return isOverdue ? 'unexplained' : 'pending';
  }
}
