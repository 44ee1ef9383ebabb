import { isOpenFinding, RECORD_HOOK } from '../../change/index.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { revisionOf } from '../../kube/resource-version.ts';
import { observersNeeded } from '../../execution/active-config.ts';
import { findingKey, findingOfKey, expectedHooksKey, openFindingsKey } from '../../modules/findings/state-keys.ts';
import { timelineKey } from '../../modules/gaps/state-keys.ts';
import type { LoggedTimeline } from '../../modules/gaps/types.ts';
import type { LedgerReader } from '../../ports/ledger-reader.ts';
import type { ClusterId, OrgId } from '../../types/brand.ts';
import type { ClusterRecord } from '../../types/chain.ts';
import type { Finding, FindingKind, ExpectedHooks } from '../../modules/findings/types.ts';
import { stateDocument, stateText } from '../../replica/state-document.ts';
import { ClusterScopes } from '../../views/cluster-scopes.ts';

/** How many closed findings are searched for something that an observer still sees after a restart. */
const closedMax = 200;

interface Acceptance {
  readonly through: bigint | undefined;
  /** Other versions for single objects, by uid. */
  readonly byUid: ReadonlyMap<string, bigint>;
}

/** What the chain knows about a cluster: which webhooks it expects, who observes, what was found. */
export class ClusterFindings {
  readonly scopes: ClusterScopes;
  readonly #reader: LedgerReader;
  readonly #cluster: ClusterId;
  /** Closed findings never change, so each is read once. */
  readonly #closed = new Map<number, Finding>();
  /** Every object asks for it, and it changes only when the gate does, or a finding closes. */
  #acceptance: (Acceptance & { readonly basis: string }) | undefined;

  constructor(reader: LedgerReader, cluster: ClusterId) {
    this.scopes = new ClusterScopes(reader, cluster);
    this.#reader = reader;
    this.#cluster = cluster;
  }

  expectedGate(): ExpectedHooks | undefined {
    return stateDocument(this.#reader, expectedHooksKey(this.#cluster));
  }

  /**
   * Versions up to this one need no record; undefined while the chain expects no webhook. For an object on which observers agree in an open finding, that is
   * before the reported version, whichever other findings were ratified. A ratified finding accepts the versions that it lists, also if it
   * accepts nothing else.
   */
  acceptedThrough(uid = ''): bigint | undefined {
    const basis = [expectedHooksKey, openFindingsKey].map((key) => stateText(this.#reader, key(this.#cluster))).join();
    if (this.#acceptance?.basis !== basis) this.#acceptance = { basis, ...this.#readAcceptance() };
    return this.#acceptance.byUid.get(uid) ?? this.#acceptance.through;
  }

  #readAcceptance(): Acceptance {
    const gate = this.expectedGate();
    const byUid = new Map<string, bigint>();
    if (gate === undefined || gate.hooks.length === 0) return { through: undefined, byUid };
    const through = BigInt(gate.throughVersion);
    const ratified = [...this.closed('unattributed', 'objects')].filter(({ state }) => state === 'RATIFIED');
    for (const [uid, version] of this.#agreedVersions(ratified))
      if (version > (byUid.get(uid) ?? through)) byUid.set(uid, version);
    for (const [uid, version] of this.#agreedVersions(this.open()))
      if (version <= (byUid.get(uid) ?? through)) byUid.set(uid, version - 1n);
    return { through, byUid };
  }

  #agreedVersions(findings: readonly Finding[]): readonly (readonly [uid: string, version: bigint])[] {
    const needed = this.needed();
    const listed = findings.flatMap(({ kind, objects }) => (kind === 'unattributed' ? objects : []));
    return listed.flatMap(({ uid, resourceVersion, by }) => {
      const version = by.length >= needed ? revisionOf(resourceVersion) : undefined;
      return version === undefined ? [] : [[uid, version] as const];
    });
  }

  record(): ClusterRecord | undefined {
    return this.#reader.cluster(this.#cluster);
  }

  /** The namespaces that the installed gate covers; undefined: the whole cluster. */
  namespaces(): readonly string[] | undefined {
    return this.record()?.namespaces && this.scopes.current().confirmed.namespaces;
  }

  /** Names of the webhooks in the cluster's record, installed or not. */
  registeredHooks(): readonly string[] {
    return (this.#reader.cluster(this.#cluster)?.hooks ?? []).map(({ name }) => name);
  }

  /** Names of the webhooks that are expected. */
  hooks(): readonly string[] {
    return (this.expectedGate()?.hooks ?? []).map(({ name }) => name);
  }

  /** The record webhook refuses nothing, so no canary can prove it. */
  gates(): readonly string[] {
    return this.hooks().filter((name) => name !== RECORD_HOOK);
  }

  isObserver(org: OrgId): boolean {
    return this.#reader.cluster(this.#cluster)?.observers.includes(org) ?? false;
  }

  /** How many observers must report the same. */
  needed(): number {
    return observersNeeded(this.#reader.validators().length, this.#reader.cluster(this.#cluster) ?? { observers: [] });
  }

  /** What an observer has reported about its canaries. */
  timeline(org: OrgId): LoggedTimeline | undefined {
    return stateDocument(this.#reader, timelineKey(this.#cluster, org));
  }

  byId(id: number): Finding | undefined {
    return stateDocument(this.#reader, findingKey(this.#cluster, id));
  }

  /** Open and closed, oldest first. */
  all(): readonly Finding[] {
    const all: Finding[] = [];
    for (let next = this.byId(1); next !== undefined; next = this.byId(next.id + 1)) all.push(next);
    return all;
  }

  /** Open or closed. */
  latest(kind: FindingKind, subject: string): Finding | undefined {
    const key = findingOfKey(nativeBackend.sha256, this.#cluster, kind, subject);
    const id = stateDocument(this.#reader, key)?.id;
    return id === undefined ? undefined : this.byId(id);
  }

  open(): readonly Finding[] {
    const key = openFindingsKey(this.#cluster);
    const ids = stateDocument(this.#reader, key)?.open ?? [];
    return ids.flatMap((id) => this.byId(id) ?? []);
  }

  /** Newest first. */
  *closed(kind: FindingKind, subject: string): Generator<Finding, void> {
    const from = this.latest(kind, subject)?.id ?? 0;
    const oldest = Math.max(1, from - closedMax);
    for (const id of this.#closed.keys()) if (id < oldest - closedMax) this.#closed.delete(id);
    for (let id = from; id >= oldest; id -= 1) {
      const finding = this.#closed.get(id) ?? this.byId(id);
      if (finding === undefined || isOpenFinding(finding)) continue;
      this.#closed.set(id, finding);
      if (finding.kind === kind && finding.subject === subject) yield finding;
    }
  }
}
