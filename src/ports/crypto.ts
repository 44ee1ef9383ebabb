import type { SignatureAlgorithm } from '../types/payload-base.ts';
import type { PublicKeyHex } from '../types/brand.ts';

/** SHA-256 of the concatenation of the parts; 32 bytes. A text counts as its UTF-8, and must be well-formed. */
export type Sha256 = (...parts: readonly (Uint8Array | string)[]) => Uint8Array;
/** HMAC-SHA-256; 32 bytes. */
export type HmacSha256 = (key: Uint8Array, message: Uint8Array) => Uint8Array;
/** Cofactorless Ed25519 with S < L and a 64-byte signature. Never throws: invalid input is false. */
export type VerifyEd25519 = (publicKey: PublicKeyHex, message: Uint8Array, signature: Uint8Array) => boolean;

/** The input of the check of a signature. */
export interface SignedBytes {
  readonly publicKey: PublicKeyHex;
  readonly message: Uint8Array;
  readonly signature: Uint8Array;
}

/** Verifies on another thread. For each signature it returns the same as `VerifyEd25519`, or false if it cannot decide. */
export interface BatchVerifier {
  verify(batch: readonly SignedBytes[]): Promise<readonly boolean[]>;
  close(): Promise<void>;
}

export interface Signer {
  readonly publicKey: PublicKeyHex;
  /** Default: ed25519. */
  readonly algorithm?: SignatureAlgorithm;
  sign(message: Uint8Array): Uint8Array;
}

export interface CryptoBackend {
  readonly sha256: Sha256;
  readonly hmacSha256: HmacSha256;
  readonly verifyEd25519: VerifyEd25519;
  /** CometBFT's rule, which accepts more. It is slow: ask it only about a vote of CometBFT that `verifyEd25519` refuses. */
  readonly verifyZip215: VerifyEd25519;
  /** An SSHSIG in its one valid encoding, by any key of a member; a FIDO key must state user presence. Never throws. */
  readonly verifySshsig: (publicKey: PublicKeyHex, message: Uint8Array, sshsig: Uint8Array) => boolean;
  /** The same by a passkey, which must have verified its user, for a page on exactly its own host. Never throws. */
  readonly verifyPasskey: CryptoBackend['verifySshsig'];
  /** Canonical encoding, not small-order, torsion-free: only such keys can be registered. */
  isRegistrableKey(publicKey: PublicKeyHex): boolean;
}
