/**
 * Canaries are samples, and an outage can fall between two of them. This file finds the outages that a node can notice by itself: in its own clock,
 * and in its connections to the other nodes.
 */
import { OPEN_TIMEOUT_SECONDS } from '../../change/index.ts';
import { quorumOf } from '../../math/quorum.ts';
import type { PeerContact } from '../../ports/network.ts';

/** The API server waits this long for a webhook before it admits a write of the open zone. A shorter pause only delays the write. */
const PAUSE_MS = OPEN_TIMEOUT_SECONDS * 1_000;
/** Nodes apply a change of the validators at slightly different times, so one may close a connection that another still expects. */
const CLOSED_GRACE_MS = 1_000;
/** A replica connects before it is ready. While it loads its observer it may pause, but it gets no calls yet. */
const STARTING_MS = 5_000;
/**
 * How long the API server may still call a replica that has gone without notice. After a crash, the Service drops it within a few probes. A dead
 * machine takes up to a minute to be noticed, and the API server then keeps its idle connections for 90 s.
 */
const STILL_CALLED_MS: Partial<Record<PeerContact['state'], number>> = { broken: 15_000, silent: 150_000 };

/** Another validator. */
export interface PeerNode extends PeerContact {
  readonly org: string;
}

interface Deps {
  readonly org: string;
  /** Pings them, too. */
  readonly peers: () => readonly PeerNode[];
  /** For each webhook of the gate, the organisations whose nodes answer it. */
  readonly webhooks: () => readonly (readonly string[])[];
  /** Milliseconds of a clock that never jumps, and that stands still while the machine is suspended. */
  readonly now: () => number;
  readonly wallClock: () => number;
}

/** `calmUntilMs`, by the wall clock: no outage that is noticed later can have begun before this time. */
export type OutageCheck = { readonly isOutage: true } | { readonly isOutage: false; readonly calmUntilMs: number };

export class Outages {
  readonly #deps: Deps;
  #checked: { readonly atMs: number; readonly wallMs: number } | undefined;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Whether there was an outage at any time since the previous call. Call it several times within `PAUSE_MS`. */
  check(): OutageCheck {
    const { org, webhooks, now, wallClock } = this.#deps;
    const [atMs, wallMs, peers] = [now(), wallClock(), this.#deps.peers()];
    const before = this.#checked ?? { atMs, wallMs };
    this.#checked = { atMs, wallMs };
    const wasPaused = Math.max(atMs - before.atMs, wallMs - before.wallMs) >= PAUSE_MS;

    const absences = new Map(peers.map((peer) => [peer, absentSince(peer, before.atMs, atMs)]));
    const present = peers.filter((peer) => absences.get(peer) === undefined);
    const lacksQuorum = present.length + 1 < quorumOf(peers.length + 1);
    const isAnswered = (orgs: readonly string[]): boolean =>
      orgs.includes(org) || present.some((peer) => orgs.includes(peer.org));
    const losesCalls = [...absences].some(
      ([peer, sinceMs]) => peer.org === org && sinceMs !== undefined && isStillCalled(peer, sinceMs, atMs),
    );
    if (wasPaused || lacksQuorum || !webhooks().every(isAnswered) || losesCalls) return { isOutage: true };
    const heardMs = Math.min(atMs, ...present.map((peer) => peer.heardMs));
    return { isOutage: false, calmUntilMs: Math.floor(wallMs - (atMs - heardMs)) };
  }

  /** The time until the next check is not a pause. */
  suspend(): void {
    this.#checked = undefined;
  }
}

/** Undefined if the peer has answered throughout the time from `fromMs` to `nowMs`. */
function absentSince({ state, heardMs, pause }: PeerContact, fromMs: number, nowMs: number): number | undefined {
  const graceMs = { new: PAUSE_MS, connected: PAUSE_MS, closed: CLOSED_GRACE_MS, broken: 0, silent: 0 }[state];
  if (nowMs - heardMs >= graceMs) return heardMs;
  const wasPaused = pause !== undefined && pause.untilMs > fromMs && pause.untilMs - pause.sinceMs >= PAUSE_MS;
  return wasPaused ? pause.sinceMs : undefined;
}

/** Whether an absent replica gets a share of the calls. One that stops in an orderly way has left its Service first. */
function isStillCalled({ state, restartedMs }: PeerContact, sinceMs: number, nowMs: number): boolean {
  if (state === 'connected') return sinceMs - restartedMs >= STARTING_MS;
  return nowMs - sinceMs < (STILL_CALLED_MS[state] ?? 0);
}
