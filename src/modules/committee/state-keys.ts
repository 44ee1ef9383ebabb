import type { StateKey, Hash, PublicKeyHex } from '../../types/brand.ts';
import type { StepIn, Team, ValidatorSet, Joiner, Replicas, Validator, OperatorWrites } from '../../types/chain.ts';
import type { Expiring } from '../../execution/documents.ts';
import type { PasskeyLink } from '../../types/passkey.ts';

/** Validators that signed twice: see `evidence.ts`. */
export const EQUIVOCATIONS_KEY = 'evidence' as StateKey<EquivocationSummary>;
/** Number of the newest validator set. */
export const NEWEST_SET_KEY = 'set' as StateKey<{ readonly n: number }>;
/** All teams, sorted by name. Absent on a chain that never had one. */
export const TEAMS_KEY = 'teams' as StateKey<readonly Team[]>;
/** The teams for which the committee acts now. */
export const STEP_INS_KEY = 'step-ins' as StateKey<readonly StepIn[]>;
/** Absent on a chain that never had replicas. */
export const REPLICAS_KEY = 'replicas' as StateKey<Replicas>;
export const JOINERS_KEY = 'list/joiners' as StateKey<readonly string[]>;

/** Exists while another proof of the same equivocation would be a repetition. */
export const equivocationKey = (validator: string, step: string) =>
  `evidence/${validator}/${step}` as StateKey<Expiring>;
export const setKey = (n: number) => `set/${n}` as StateKey<ValidatorSet>;
/** Keys that a node replaced itself: see `validators/node-rotations.ts`. */
export const rotationsKey = (org: string) => `rotations/${org}` as StateKey<readonly PastRotation[]>;
export const joinerKey = (org: string) => `joiner/${org}` as StateKey<Joiner>;
/** Height at which a validator was last seen to take part. */
export const liveKey = (validator: string) => `live/${validator}` as StateKey<{ readonly height: number }>;
export const appHashKey = (slot: number) =>
  `app-hash/${slot}` as StateKey<{ readonly height: number; readonly appHash: Hash }>;
/** Keys that a member replaced itself: see `member-keys.ts`. */
export const formerKeysKey = (org: string, member: string) =>
  `former-keys/${org}/${encodeURIComponent(member.toWellFormed())}` as StateKey<FormerKeys>;
/** The passkey that the page has sent for a member, until that member confirms it: see `passkeys/enrolment.ts`. */
export const offeredPasskeyKey = (org: string, member: string) =>
  `offered-passkey/${org}/${encodeURIComponent(member.toWellFormed())}` as StateKey<OfferedPasskey>;
/** Exists from the use of a link for a passkey until it expires. */
export const usedLinkKey = (org: string, { member, notAfterMs }: PasskeyLink) =>
  `used-link/${org}/${encodeURIComponent(member.toWellFormed())}/${notAfterMs}` as StateKey<Expiring>;
/** Writes that a vote recently took from operators; see `operators.ts`. */
export const formerOperatorsKey = (cluster: string) => `former-operators/${cluster}` as StateKey<FormerOperators>;

/**
 * For each validator: the number of proofs and, for the latest one, the height that was signed twice and the height of
 * the record. With `inStore`, the first is a height of the store.
 */
export type EquivocationSummary = Readonly<
  Record<
    string,
    { readonly count: number; readonly signedHeight: number; readonly height: number; readonly inStore?: true }
  >
>;

/** Stored in the list `rotations/<organisation>`, oldest first, until a vote decides about the validator. */
export interface PastRotation {
  readonly atMs: number;
  readonly before: Validator;
}

/** Stored under `former-keys/<organisation>/<member>`, until a vote decides about the member's key. */
export interface FormerKeys {
  readonly keys: readonly { readonly key: PublicKeyHex; readonly untilMs: number }[];
  /** When the member last ended a vote for another key; 0 for never. */
  readonly keptMs: number;
}

/** Writes that a vote took from the operators of a cluster. */
export interface FormerOperators extends Expiring {
  readonly operators: readonly OperatorWrites[];
}

export interface OfferedPasskey extends Expiring {
  readonly key: PublicKeyHex;
  /** The `notAfterMs` of its link, by which a command knows the answer to its own link. */
  readonly link: number;
}
