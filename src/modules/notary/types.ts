import type { Hash } from '../../types/brand.ts';
import type { MemberPayload } from '../../types/payload-base.ts';

/** A file that a member has: its content is not on the chain. */
export interface NotarisedFile {
  /** Without directories. */
  readonly name: string;
  /** Of the content, without any prefix, as `sha256sum` prints it. */
  readonly sha256: Hash;
  /** In bytes. */
  readonly size: number;
}

/**
 * "I have this file." It is sent as an in-toto Statement v1 with this predicate and the file as its subject. Signed by the key of a member. Natural
 * key (org, member, hash of the file). From app version 4 on.
 */
export interface NotarisationPayload extends MemberPayload {
  readonly kind: 'notarisation';
  readonly file: NotarisedFile;
}

declare module '../../types/transaction.ts' {
  interface Payloads {
    notarisation: NotarisationPayload;
  }
}
