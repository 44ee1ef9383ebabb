import { isDeepStrictEqual } from 'node:util';
import { isGated, proposedPolicies } from '../change/index.ts';
import { nativeBackend } from '../crypto/index.ts';
import { matchesRules, type ZoneRequest } from '../governance/zone-rules.ts';
import { requiredScope } from '../governance/zone.ts';
import type { ReadDocuments } from '../execution/documents.ts';
import { clusterKey } from '../execution/state-keys.ts';
import { APP_VERSION_NEWEST } from '../ledger/index.ts';
import { withUsersOnCall } from '../modules/emergency/on-call.ts';
import { knownScopes, scopeHistoryOf } from '../modules/findings/scope-periods.ts';
import { scopeHistoryKey, scopePeriodKey } from '../modules/findings/state-keys.ts';
import type { ScopeHistory, ScopePeriod } from '../modules/findings/types.ts';
import { LIVE_PROPOSALS_KEY, proposalKey } from '../modules/proposals/state-keys.ts';
import type { LedgerReader } from '../ports/ledger-reader.ts';
import { stateDocument, stateText } from '../replica/state-document.ts';
import type { ClusterId, StateKey } from '../types/brand.ts';
import type { ClusterRecord } from '../types/chain.ts';
import type { GateScopes, Zone } from '../types/zone.ts';

/** What the gate of a cluster must cover, and has covered. */
export class ClusterScopes {
  readonly #reader: Pick<LedgerReader, 'stateGet' | 'policies'>;
  readonly #docs: ReadDocuments;
  readonly #cluster: ClusterId;
  /** Periods never change, so each is read once. */
  readonly #periods: ScopePeriod[] = [];
  #record: { readonly text: string; readonly value: ClusterRecord } | undefined;
  #sources: readonly unknown[] = [];
  #current: GateScopes = { first: {}, confirmed: {}, required: {} };

  constructor(reader: Pick<LedgerReader, 'stateGet' | 'policies'>, cluster: ClusterId) {
    this.#reader = reader;
    this.#docs = { get: <T>(key: StateKey<T>) => stateDocument(reader, key) };
    this.#cluster = cluster;
  }

  /** The same object until the record, a policy, the history or those on call change. */
  current(): GateScopes {
    const [text, policies] = [stateText(this.#reader, clusterKey(this.#cluster)), this.#reader.policies()];
    if (text === undefined) return this.#current;
    if (text !== this.#record?.text) this.#record = { text, value: JSON.parse(text) as ClusterRecord };
    const record = withUsersOnCall(this.#docs, nativeBackend.sha256, this.#record.value);
    const history = stateText(this.#reader, scopeHistoryKey(this.#cluster));
    const sources = [text, policies, history, record.recoveryUsers?.join('\n'), record.guardsSecrets];
    if (sources.some((source, i) => source !== this.#sources[i])) {
      this.#current = { ...knownScopes(this.#docs, record), required: requiredScope(record, policies) };
      this.#sources = sources;
    }
    return this.#current;
  }

  /** The zone if every live proposal passes. */
  proposedZone(): Zone | undefined {
    const record = this.#docs.get(clusterKey(this.#cluster));
    const live = this.#docs.get(LIVE_PROPOSALS_KEY) ?? [];
    const config = live.flatMap((id) => this.#docs.get(proposalKey(id))?.config ?? []);
    return (
      record &&
      requiredScope(record, [...this.#reader.policies(), ...proposedPolicies(config, APP_VERSION_NEWEST)]).zone
    );
  }

  history(): ScopeHistory {
    return scopeHistoryOf(this.#docs, this.#cluster);
  }

  /** False between a vote and the observers' agreement on the version at which it took effect. */
  isReported(): boolean {
    const { first, required } = this.current();
    return isDeepStrictEqual(this.periods().at(-1)?.scope ?? first, required);
  }

  /** Oldest first. */
  periods(): readonly ScopePeriod[] {
    for (;;) {
      const next = this.#docs.get(scopePeriodKey(this.#cluster, this.#periods.length));
      if (next === undefined) return this.#periods;
      this.#periods.push(next);
    }
  }

  /**
   * Whether the write that made this version is older than the vote that brought such writes into the scope. Until then the gate may have failed open for it,
   * or was not called, so an honest version may lack a record. A policy counts from its vote on, or never installing its zone would hide every bypass.
   */
  predatesScope(write: ZoneRequest, resourceVersion: bigint): boolean {
    const periods = this.periods();
    const then = periods.slice(
      0,
      periods.findLastIndex(({ sinceVersion }) => BigInt(sinceVersion) < resourceVersion) + 1,
    );
    const installed = (then.findLast(({ isInstalled }) => isInstalled) ?? then[0])?.scope;
    if (installed === undefined) return false;
    if (!isGated(installed.namespaces, write)) return true;
    if (installed.zone === undefined) return false;
    const { required } = this.current();
    // Between a vote for `all` and its installation, a period has no zone, and the gate still has one.
    const voted = then.at(-1)?.scope.zone ?? this.#policyZone();
    const reaches = (zone: Zone | undefined): boolean =>
      zone === undefined || matchesRules([...zone.governed, ...zone.always], { ...write, subresource: '' });
    return !reaches(voted) && reaches(required.zone);
  }

  #policyZone(): Zone | undefined {
    return requiredScope({ name: this.#cluster, failClosed: 'governed' }, this.#reader.policies()).zone;
  }
}
