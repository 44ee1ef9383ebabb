import { toBase64 } from '../../codec/index.ts';
import { replicaPublicKeys } from '../../config/replica-keys.ts';
import { signerFromSeed } from '../../crypto/index.ts';
import { replicaCount, replicaNumber } from '../../governance/replicas.ts';
import { replicaBytes } from '../../modules/committee/validators/replicas.ts';
import type { ReplicaAdmitPayload, ReplicaLeavePayload } from '../../modules/committee/types.ts';
import type { LedgerReader } from '../../ports/ledger-reader.ts';
import type { Hash, ValidatorId } from '../../types/brand.ts';
import type { Validator } from '../../types/chain.ts';
import type { PolledDuty } from './poller.ts';

/** A replica that must leave is no longer ready. This is the time in which its Service stops sending it requests. */
const LEAVE_AFTER_MS = 10_000;
/** A replica that has only restarted should first hand in its records, so the others wait this long before they remove it. */
const ABSENT_AFTER_MS = 30_000;

export type ReplicaChange =
  | Pick<ReplicaAdmitPayload, 'kind' | 'replica' | 'keys' | 'proof' | 'vote'>
  | Pick<ReplicaLeavePayload, 'kind' | 'replica' | 'set'>;

interface Deps {
  readonly self: ValidatorId;
  /** Undefined if this node lacks the private vote key of replica 0. */
  readonly vouchedKeys: ((replica: number) => Pick<ReplicaAdmitPayload, 'keys' | 'proof'>) | undefined;
  readonly app: Pick<LedgerReader, 'replicas' | 'validatorSet' | 'joiners'>;
  readonly connected: () => readonly ValidatorId[];
  readonly isCatchingUp: () => boolean;
  /** Whether it has records that are not in the log yet, or may still get some. Only a validator can hand them in. The same holds for their bodies. */
  readonly holdsRecords: () => boolean;
  readonly publish: (change: ReplicaChange) => Promise<unknown>;
  readonly now: () => number;
}

/** The derived keys of a replica, with the signature of the vote key of replica 0. */
export const vouchingWith =
  (chain: Hash, firstVoteSeed: Uint8Array): Deps['vouchedKeys'] =>
  (replica) => {
    const keys = replicaPublicKeys(firstVoteSeed, replica);
    return { keys, proof: toBase64(signerFromSeed(firstVoteSeed).sign(replicaBytes(chain, replica, keys))) };
  };

/** Brings the validator set to the number of replicas that the last vote asks for. */
export class ReplicaChanges implements PolledDuty {
  readonly #deps: Deps;
  #unwantedSinceMs: number | undefined;
  readonly #absentSinceMs = new Map<ValidatorId, number>();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  async check(): Promise<void> {
    const { self, app, isCatchingUp, publish } = this.#deps;
    const voted = app.replicas();
    const set = app.validatorSet();
    if (voted === undefined || isCatchingUp() || !set.validators.some(({ id }) => id === self)) return;
    const count = replicaCount(voted.addresses);
    const leaver = this.#nextLeaver(set.validators, count);
    if (leaver !== undefined && set.handover !== null)
      await publish({ kind: 'replica-leave', replica: replicaNumber(leaver), set: set.n });
    await Promise.all(this.#admissions(set.validators, count, voted.proposal).map(publish));
  }

  #admissions(validators: readonly Validator[], count: number, vote: number): readonly ReplicaChange[] {
    const { vouchedKeys, app } = this.#deps;
    if (vouchedKeys === undefined) return [];
    const known = [...validators, ...app.joiners().map(({ validator }) => validator)].map(replicaNumber);
    const missing = Array.from({ length: count }, (_, replica) => replica).filter((one) => !known.includes(one));
    return missing.map((replica) => ({ kind: 'replica-admit', replica, vote, ...vouchedKeys(replica) }));
  }

  /** Below four validators, each one is needed. So nobody leaves while a replica that stays is down, and those that are down leave first. */
  #nextLeaver(validators: readonly Validator[], count: number): Validator | undefined {
    const { self, connected, holdsRecords, now } = this.#deps;
    const unwanted = validators.filter((one) => replicaNumber(one) >= count);
    const absent = validators.filter(({ id }) => id !== self && !connected().includes(id));
    for (const id of this.#absentSinceMs.keys())
      if (!absent.some((one) => one.id === id)) this.#absentSinceMs.delete(id);
    for (const { id } of absent) this.#absentSinceMs.set(id, this.#absentSinceMs.get(id) ?? now());
    this.#unwantedSinceMs = unwanted.length === 0 ? undefined : (this.#unwantedSinceMs ?? now());
    if (this.#unwantedSinceMs === undefined || absent.some((one) => !unwanted.includes(one))) return undefined;
    if (absent.length > 0)
      return absent.find(({ id }) => now() - (this.#absentSinceMs.get(id) ?? now()) >= ABSENT_AFTER_MS);
    const last = unwanted.at(-1);
    return last?.id === self && now() - this.#unwantedSinceMs >= LEAVE_AFTER_MS && !holdsRecords() ? last : undefined;
  }
}
