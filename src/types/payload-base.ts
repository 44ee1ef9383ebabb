import type { Hash, OrgId, ValidatorId } from './brand.ts';

/** Plain Ed25519, or OpenSSH's SSHSIG, which only members may use. That of a passkey is an SSHSIG too, and only for a ballot. */
export type SignatureAlgorithm = 'ed25519' | 'sshsig' | 'passkey';

/** Fields that every payload has. */
export interface PayloadHead {
  readonly v: 1;
  /** Signature algorithm of the envelope; unknown ones are refused. */
  readonly alg: SignatureAlgorithm;
  readonly chain: Hash;
}

/** Fields of every payload that expires. Only entries that were already acknowledged do not. */
export interface PayloadBase extends PayloadHead {
  /** In a block with a later time, the transaction gets the result EXPIRED and has no effect. */
  readonly notAfterMs: number;
}

/** Signed by the txKey of this node. */
export interface NodePayload extends PayloadBase {
  readonly node: ValidatorId;
}

/** Signed by the key of this member, unless the kind says otherwise. */
export interface MemberPayload extends PayloadBase {
  readonly org: OrgId;
  readonly member: string;
}
