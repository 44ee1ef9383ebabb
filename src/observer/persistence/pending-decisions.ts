import { isObserved } from '../../change/index.ts';
import type { PendingDecision } from './persistence-tracker.ts';
import { LEASE_MS } from '../../modules/admission/reservation.ts';
import { attemptsOf } from '../../modules/admission/takeover.ts';
import type { LedgerReader } from '../../ports/ledger-reader.ts';
import type { NodeDatabase } from '../../db/index.ts';
import type { ClusterId, Hash, LeafIndex, OrgId } from '../../types/brand.ts';
import type { ChangeAttestation } from '../../types/change.ts';
import type { Attempt } from '../../modules/proposals/types.ts';
import { attestationAt } from '../../views/stored-leaf.ts';
import { unconfirmedKey } from '../../modules/admission/state-keys.ts';
import { stateDocument } from '../../replica/state-document.ts';

interface Deps {
  readonly cluster: ClusterId;
  readonly org: OrgId;
  readonly reader: Pick<LedgerReader, 'liveProposals' | 'use' | 'stateGet'>;
  readonly store: Pick<NodeDatabase, 'getBody' | 'readLeaf'>;
  readonly findBody: (hash: Hash) => Promise<Uint8Array | undefined>;
}

type AwaitedReport = Pick<PendingDecision, 'decision' | 'decidedMs' | 'isEmergency'>;

/** Reserved changes and unconfirmed emergency changes of the cluster that this organisation has not reported on. */
export class PendingDecisions {
  readonly #deps: Deps;
  // They are listed many times a second, so what was read or fetched for them is kept.
  readonly #attestations = new Map<LeafIndex, ChangeAttestation>();
  readonly #bodies = new Map<Hash, Uint8Array>();
  readonly #searches = new Set<Hash>();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  list(): readonly PendingDecision[] {
    const { store } = this.#deps;
    const pending: PendingDecision[] = [];
    const wanted = new Set<Hash>();
    const decisions = new Set<LeafIndex>();
    for (const awaited of [...this.#reserved(), ...this.#emergencies()]) {
      const { decision } = awaited;
      const attestation = this.#attestations.get(decision) ?? attestationAt(store, decision);
      if (attestation === undefined) continue;
      this.#attestations.set(decision, attestation);
      decisions.add(decision);
      const { attributes, bodyHash } = attestation;
      wanted.add(bodyHash);
      // The uid alone shows whether an object was created.
      const body = attributes.operation === 'CREATE' ? undefined : this.#bodyOf(bodyHash);
      pending.push({ ...awaited, attributes, isSeen: isObserved(attestation), body });
    }
    for (const hash of this.#bodies.keys()) if (!wanted.has(hash)) this.#bodies.delete(hash);
    for (const decision of this.#attestations.keys()) if (!decisions.has(decision)) this.#attestations.delete(decision);
    return pending;
  }

  /** Only the nodes whose webhook was called have the body of an admitted request. */
  #bodyOf(hash: Hash): Uint8Array | undefined {
    const body = this.#bodies.get(hash) ?? this.#deps.store.getBody(hash);
    if (body === undefined) this.#search(hash);
    else this.#bodies.set(hash, body);
    return body;
  }

  #reserved(): readonly AwaitedReport[] {
    const { cluster, org, reader } = this.#deps;
    return reader
      .liveProposals()
      .filter((proposal) => proposal.cluster === cluster)
      .flatMap(({ id, reserved }) => reserved.flatMap((index) => reader.use(id, index) ?? []))
      .flatMap(attemptsOf)
      .flatMap((one) =>
        one.leaseMs === null || hasReported(one, org)
          ? []
          : { decision: one.decision, decidedMs: one.leaseMs - LEASE_MS },
      );
  }

  #emergencies(): readonly AwaitedReport[] {
    const { cluster, org, reader } = this.#deps;
    return (stateDocument(reader, unconfirmedKey(cluster))?.decisions ?? [])
      .filter(({ persistedBy }) => !persistedBy.includes(org))
      .map(({ leaf, atMs }) => ({ decision: leaf, decidedMs: atMs, isEmergency: true }));
  }

  /** One search at a time for each body: a peer that hangs holds every request for seconds, and refuses more than a few dozen. */
  #search(hash: Hash): void {
    if (this.#searches.has(hash)) return;
    this.#searches.add(hash);
    void this.#deps
      .findBody(hash)
      .then((bytes) => bytes !== undefined && this.#bodies.set(hash, bytes))
      // The next list searches again.
      .catch(() => undefined)
      .finally(() => this.#searches.delete(hash));
  }
}

function hasReported({ persistedBy, notPersistedBy }: Attempt, org: OrgId): boolean {
  return persistedBy.includes(org) || notPersistedBy.includes(org);
}
