import type { PublicKeyHex } from './brand.ts';

/** Lets whoever opens it offer one passkey for `member`. That is its signer, who must confirm it, or somebody without a terminal, who needs a vote. */
export interface PasskeyLink {
  readonly by: string;
  readonly member: string;
  /** The teams that a newcomer joins. */
  readonly teams: readonly string[];
  readonly notAfterMs: number;
  /** Of the terminal key of `by` over `linkBytes`, standard base64. */
  readonly signature: string;
}

/** What an opened link has produced. */
export interface Enrolment {
  readonly link: PasskeyLink;
  /** The trial signature of the new passkey over `enrolmentBytes`, standard base64. */
  readonly proof: string;
}

/** The passkey of a member who also has a terminal key. */
export interface AddedPasskey {
  readonly member: string;
  readonly key: PublicKeyHex;
  /** The terminal key that confirmed it. The passkey ends with it. */
  readonly by: PublicKeyHex;
  readonly sinceMs: number;
}

/** In the hexadecimal wire encoding of a FIDO key on P-256, the application begins here. No other type of key is as long. */
const APPLICATION_OFFSET = 246;

/** The application of a FIDO key on P-256, which for a passkey is the host name of its page. Empty for an Ed25519 or plain P-256 key. */
export const hostOfPasskey = (key: string): string =>
  key.slice(APPLICATION_OFFSET).replace(/../g, (byte) => String.fromCharCode(parseInt(byte, 16)));

/** The length of `sk-ecdsa-sha2-nistp256@openssh.com`, and its first letters. */
const FIDO_P256 = '00000022736b2d6563647361';

/** The application of every other FIDO key begins with `ssh:`. */
export const isPasskey = (key: string): boolean => key.startsWith(FIDO_P256) && !hostOfPasskey(key).startsWith('ssh:');

export const hostOfOrigin = (origin: string): string => origin.replace(/^https?:\/\/|:\d+$/g, '');
