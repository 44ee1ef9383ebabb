/** What replicas say to each other about their bodies. They are one party, so nothing here is signed or checked beyond the hash of a body. */
import { ByteReader, ByteWriter, utf8Decode, utf8Encode } from '../../codec/index.ts';
import type { BodyInfo } from '../../db/index.ts';
import type { Hash } from '../../types/brand.ts';
import type { Position } from './journal.ts';

export const COPIES_METHOD = 'body-copies';

export type Question =
  /** The entries of the journal after this position. */
  | { readonly ask: 'news'; readonly after: Position | undefined; readonly isComparing: boolean }
  /** All bodies, in the order of their hashes. */
  | { readonly ask: 'all'; readonly after: string }
  | { readonly ask: 'bodies'; readonly hashes: readonly Hash[] }
  /** The receiver fetches the sender's news now, and answers when they are on its disk. */
  | { readonly ask: 'take' };

export interface Listed {
  readonly hash: Hash;
  readonly info: BodyInfo;
}

export interface Page<Next> {
  readonly listed: readonly Listed[];
  readonly next: Next;
  readonly isLast: boolean;
}

/** `hasGap`: the reader may have missed bodies, so it must compare all of them. */
export type News = Page<Position> & { readonly hasGap: boolean };

export interface Copy extends Listed {
  readonly bytes: Uint8Array;
}

export const encodeMessage = (message: object): Uint8Array => utf8Encode(JSON.stringify(message));

export const decodeMessage = <T>(bytes: Uint8Array): T => JSON.parse(utf8Decode(bytes)) as T;

/** `answered`: how many hashes of the question this covers, including those whose bodies the replica lacks. */
export function encodeCopies(answered: number, copies: readonly Copy[]): Uint8Array {
  const writer = new ByteWriter().u32(answered);
  for (const { bytes, ...listed } of copies)
    for (const part of [encodeMessage(listed), bytes]) writer.u32(part.length).bytes(part);
  return writer.finish();
}

export function decodeCopies(answer: Uint8Array): { readonly answered: number; readonly copies: readonly Copy[] } {
  const reader = new ByteReader(answer);
  const answered = reader.u32();
  const copies: Copy[] = [];
  while (reader.left > 0)
    copies.push({ ...decodeMessage<Listed>(reader.bytes(reader.u32())), bytes: reader.bytes(reader.u32()) });
  return { answered, copies };
}
