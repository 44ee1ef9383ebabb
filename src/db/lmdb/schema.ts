import { ChainError } from '../../errors/chain-error.ts';
import { nameKey } from './key.ts';

/**
 * A schema only adds buckets and forms of values, so this release reads every earlier one as it is, and nothing is converted. It writes only the
 * newest forms, and raises the number first, which keeps out the releases that would misread them.
 */
export const SCHEMA = {
  first: 1,
  /** Bodies share chunks, small rows are in runs, digests are stored as bytes, and common phrases as numbers. */
  compact: 2,
} as const;

interface Rows {
  get(key: Buffer): Uint8Array | undefined;
}

const schemaKey = nameKey('meta', 'schema');

/** Undefined for an empty table. */
export function schemaOf(table: Rows): number | undefined {
  const bytes = table.get(schemaKey);
  return bytes === undefined ? undefined : Buffer.from(bytes).readUInt32BE(0);
}

export function schemaWrite(version: number): readonly [Buffer, Buffer] {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(version);
  return [schemaKey, bytes];
}

/** Throws STORE_SCHEMA_NEWER or STORE_SCHEMA_OLDER. */
export function requireKnownSchema(table: Rows): void {
  const versions = { found: schemaOf(table) ?? 0, supported: SCHEMA.compact };
  if (versions.found > SCHEMA.compact) throw new ChainError('STORE_SCHEMA_NEWER', versions);
  if (versions.found < SCHEMA.first) throw new ChainError('STORE_SCHEMA_OLDER', versions);
}
