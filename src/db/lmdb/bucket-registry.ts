/**
 * The list of all buckets. All of them are in one LMDB database: a key is the bucket's number in one byte, then what `key` describes. Numbers are
 * big-endian, so that keys sort like numbers; "u48" has six bytes. A number is never used again: that of a removed bucket goes to `reservedNumbers`.
 */
export interface Bucket {
  readonly number: number;
  readonly key: string;
  readonly value: string;
}

export const buckets = {
  meta: {
    number: 1,
    key: 'name, ASCII',
    value: 'schema: u32; chain: genesis hash, 64 hex digits; spaces: JSON, see spaces.ts',
  },
  block: { number: 2, key: 'height u48', value: 'block bytes with references to leaves, see block-record.ts' },
  certificate: { number: 3, key: 'height u48', value: 'certificate of that height, binary as the ledger encodes it' },
  state: { number: 4, key: 'height u48', value: 'block id 32, log size u48, log root 32, state root 32' },
  leaf: { number: 5, key: 'leaf index u48', value: 'leaf bytes, packed as leaf-record.ts says' },
  node: { number: 6, key: 'level u8, index u48', value: 'RFC 6962 hash of a complete subtree, 32' },
  stateBucket: {
    number: 7,
    key: 'bucket u16',
    value: 'bucket of a state tree, see bucket-record.ts; absent if empty; see spaces.ts',
  },
  index: { number: 8, key: 'SHA-256(name 0x00 key) first 16 bytes, leaf index u48', value: 'empty' },
  orderedIndex: { number: 9, key: 'name 0x00 key', value: 'first leaf index of that key, u48' },
  body: { number: 10, key: 'SHA-256 of the body, 32', value: 'body bytes, packed as body-record.ts says' },
  bodyInfo: { number: 11, key: 'SHA-256 of the body, 32', value: 'JSON {orgs, expiresMs, sealed?}, see phrases.ts' },
  bodyExpiry: {
    number: 12,
    key: 'expiry in ms u48, SHA-256 of the body 32',
    value: 'empty, or a short body in place of its row in body',
  },
  stateBucketB: { number: 14, key: 'as stateBucket', value: 'as stateBucket' },
  stateBucketC: { number: 15, key: 'as stateBucket', value: 'as stateBucket' },
  chunkId: { number: 16, key: 'SHA-256 of the chunk, 32', value: 'chunk u48' },
  chunkUse: { number: 17, key: 'chunk u48', value: 'number of bodies that have it u48, SHA-256 of the chunk 32' },
  chunk: { number: 18, key: 'chunk u48', value: 'CRC-32 of the rest, packed part of bodies; see chunks.ts' },
  run: { number: 19, key: 'key of its first row', value: 'small rows of another bucket, see dense-database.ts' },
  local: { number: 13, key: '0x00 name, or 0x01 SHA-256(name) if longer than 512 bytes', value: 'opaque' },
} as const satisfies Record<string, Bucket>;

export type BucketName = keyof typeof buckets;

/** Numbers of removed buckets. */
export const reservedNumbers: readonly number[] = [];

/** Audit indexes that support ranges of keys: their keys sort, and rise with the leaves. */
export const orderedIndexNames: ReadonlySet<string> = new Set(['time']);
