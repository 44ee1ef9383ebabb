import { randomUUID } from 'node:crypto';
import { isObservedOnly, observedUid, verifyBody } from '../../change/index.ts';
import type { Approval } from './observed-only.ts';
import type { Turns } from '../turns.ts';
import type { ObjectName } from './tracked-object.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { changesOf, decodeDetails } from '../../modules/proposals/details.ts';
import type { AdmissionLedger } from '../../ports/admission-ledger.ts';
import type { Application } from '../../ports/application.ts';
import type { LedgerReader } from '../../ports/ledger-reader.ts';
import type { ClusterId, Hash, OrgId } from '../../types/brand.ts';
import type { ChangeAttestation } from '../../types/change.ts';
import type { Proposal, ProposedChange } from '../../modules/proposals/types.ts';
import type { Mempool } from '../../replica/pool/mempool.ts';
import { witnessesOf } from '../../replica/pool/witnesses.ts';

/** By a vote, or as the rollback of one. */
const ADMITTING = ['approved', 'adopted'];

const { sha256 } = nativeBackend;
/** The same time limit as for a decision of a webhook's node. */
const decisionMs = 8_000;
/** The nodes of one webhook attest one after the other, because a second attestation of the same webhook would create a second record. */
const turnMs = 3_000;
/** If no node of another webhook attests the same change, the time until the next attempt grows by this much each time. */
const retryMs = 10_000;
const retryMaxMs = 120_000;
const attemptsMax = 1_000;
/** A body that no node has for this long counts as lost, so that one member cannot stop this observer. */
const waitMaxMs = 120_000;

interface Deps {
  readonly cluster: ClusterId;
  readonly org: OrgId;
  readonly turns?: Turns;
  readonly app: LedgerReader & Pick<Application, 'info'>;
  readonly mempool: Pick<Mempool, 'witnessesOf'>;
  readonly findBody: (hash: Hash) => Promise<Uint8Array | undefined>;
  /** If the vote on a refused change was faster than all nodes, none has stored its details, and only this finds them. */
  readonly localDetails: (proposal: Proposal) => Uint8Array | undefined;
  /** Undefined on a node that answers no webhook. */
  readonly ledger: () => AdmissionLedger | undefined;
  /** Milliseconds of a clock that never jumps. */
  readonly now: () => number;
  readonly warn: (message: string, details: object) => void;
}

interface Attempts {
  readonly count: number;
  readonly nextMs: number;
}

/**
 * Approvals of changes for which the API server calls no webhook. Nodes of different webhooks attest the change that they see in the cluster, exactly as
 * if their webhooks had been called. So the log admits it by the same rules, and no single organisation can use up an approval.
 */
export class ObservedApprovals {
  readonly #deps: Deps;
  /** Changes of these kinds, by the proposal's body that lists them. */
  readonly #listed = new Map<Hash, readonly { readonly change: ProposedChange; readonly index: number }[]>();
  readonly #missingMs = new Map<Hash, number>();
  readonly #attempts = new Map<Hash, Attempts>();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Approvals that can be used for changes of this object. Rejects while they are unknown. */
  async of(name: ObjectName): Promise<readonly Approval[]> {
    const { app, cluster } = this.#deps;
    const live = app.liveProposals().filter((proposal) => proposal.details !== '');
    for (const hash of this.#listed.keys())
      if (!live.some(({ details }) => details === hash)) this.#listed.delete(hash);
    const found: Approval[] = [];
    for (const proposal of live) {
      if (proposal.cluster !== cluster || proposal.state !== 'APPROVED' || proposal.unused !== 'READY') continue;
      for (const { change, index } of await this.#changesOf(proposal)) {
        if (!isOf(change, name) || app.use(proposal.id, index) !== undefined) continue;
        if (!this.isApproved(change)) continue;
        const body = await this.#find(change.bodyHash);
        if (body !== undefined) found.push({ change, sides: verifyBody(body, change, sha256).whole });
      }
    }
    return found;
  }

  isApproved(change: ProposedChange): boolean {
    return ADMITTING.includes(this.#deps.app.evaluate(change).kind);
  }

  /** Attests that this change is in the cluster, when it is this node's turn. Called again until it has a record. */
  attest(change: ProposedChange, body?: Uint8Array): void {
    const { app, cluster, org, mempool, ledger, now } = this.#deps;
    const admission = ledger();
    const hook = app.cluster(cluster)?.hooks.find(({ orgs }) => orgs.includes(org));
    if (admission === undefined || hook === undefined) return;
    const attestation: ChangeAttestation = { ...change, admissionUid: observedUid(randomUUID()) };
    const pair = app.pairHash(attestation);
    if (this.#deps.turns?.isDue(`approval ${pair}`) === false) return;
    const known = this.#attempts.get(pair);
    const { count, nextMs } = known ?? { count: 0, nextMs: now() + hook.orgs.indexOf(org) * turnMs };
    if (known === undefined) this.#remember(pair, { count, nextMs });
    const { ofOwn, ofOthers } = witnessesOf({ org, app, mempool }, cluster, attestation);
    const isDue = now() >= nextMs || (ofOthers && count > 0);
    if (ofOwn || !isDue) return;
    this.#remember(pair, { count: count + 1, nextMs: now() + Math.min(retryMaxMs, retryMs * 2 ** count) });
    this.#submit(admission, attestation, body).catch((error: unknown) =>
      this.#deps.warn('could not attest an approved change', { reason: (error as Error).message }),
    );
  }

  #remember(pair: Hash, attempts: Attempts): void {
    this.#attempts.delete(pair);
    this.#attempts.set(pair, attempts);
    const [oldest] = this.#attempts.keys();
    if (this.#attempts.size > attemptsMax && oldest !== undefined) this.#attempts.delete(oldest);
  }

  async #submit(admission: AdmissionLedger, attestation: ChangeAttestation, own?: Uint8Array): Promise<void> {
    const body = own ?? (await this.#deps.findBody(attestation.bodyHash));
    // Without an approval, this would open a proposal.
    if (body === undefined || !ADMITTING.includes(admission.evaluate(attestation).kind)) return;
    await admission.decide(attestation, body, Date.now() + decisionMs);
  }

  async #changesOf(
    proposal: Proposal,
  ): Promise<readonly { readonly change: ProposedChange; readonly index: number }[]> {
    const hash = proposal.details as Hash;
    const known = this.#listed.get(hash);
    if (known !== undefined) return known;
    const bytes = this.#deps.localDetails(proposal) ?? (await this.#find(hash));
    if (bytes === undefined) return [];
    const changes = changesOf(decodeDetails(bytes), sha256)
      .map(({ binding: _binding, ...change }, index) => ({ change, index }))
      .filter(({ change }) => isObservedOnly(change.attributes.group));
    this.#listed.set(hash, changes);
    return changes;
  }

  /** Rejects while another node may still have it. */
  async #find(hash: Hash): Promise<Uint8Array | undefined> {
    const bytes = await this.#deps.findBody(hash);
    if (bytes !== undefined) {
      this.#missingMs.delete(hash);
      return bytes;
    }
    const sinceMs = this.#missingMs.get(hash) ?? this.#deps.now();
    this.#missingMs.set(hash, sinceMs);
    if (this.#deps.now() - sinceMs < waitMaxMs) throw new ChainError('BODY_UNKNOWN', { hash });
    return undefined;
  }
}

function isOf({ attributes }: ProposedChange, { group, resource, namespace, name }: ObjectName): boolean {
  const isObject = attributes.group === group && attributes.resource === resource && attributes.subresource === '';
  return isObject && attributes.namespace === namespace && attributes.name === name;
}
