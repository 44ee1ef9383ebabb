import type { OrgId } from '../../types/brand.ts';
import { LEASE_SECONDS_MAX } from '../ports.ts';

/** An API server takes one lease a minute for its events, which makes 44,640 with the longest TTL. Every block scans all leases. */
export const LEASES_PER_ORG_MAX = 50_000;

/**
 * The unexpired leases that this node has signed for each organisation since it started. The state does not name the owner of a lease, so each
 * signer counts for itself. There is no limit on the total: one organisation could fill it, and API servers cannot run without leases.
 */
export class LeaseShares {
  readonly #shares = new Map<OrgId, { expiriesMs: number[]; sweptAtMs: number }>();

  /** Counts the lease, or returns why the organisation does not get it. */
  take(org: OrgId, ttlSeconds: number, nowMs: number): string | undefined {
    if (ttlSeconds > LEASE_SECONDS_MAX) return `a lease lasts at most ${LEASE_SECONDS_MAX} seconds`;
    const share = this.#shares.get(org) ?? { expiriesMs: [], sweptAtMs: nowMs };
    this.#shares.set(org, share);
    if (Math.abs(nowMs - share.sweptAtMs) >= 1_000) {
      share.expiriesMs = share.expiriesMs.filter((expiryMs) => expiryMs > nowMs);
      share.sweptAtMs = nowMs;
    }
    if (share.expiriesMs.length >= LEASES_PER_ORG_MAX)
      return `${org} holds ${LEASES_PER_ORG_MAX} leases: wait until some expire`;
    share.expiriesMs.push(nowMs + 1_000 * ttlSeconds);
    return undefined;
  }
}
