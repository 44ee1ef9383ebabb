import { ByteReader, ByteWriter, toHex } from '../../codec/index.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { EMBEDDED_VALIDATORS_MAX } from '../../schema/limits.ts';
import type { Hash, ValidatorId } from '../../types/brand.ts';
import type { RecordUse, Write } from '../ports.ts';

const MiB = 1024 * 1024;
/** Key and value of one write: etcd's default. */
export const WRITE_BYTES_MAX = 1.5 * MiB;
export const BATCH_OPERATIONS_MAX = 256;
export const BATCH_BYTES_MAX = 2 * MiB;
/** A batch with its framing and signatures. */
export const SIGNED_BATCH_BYTES_MAX = BATCH_BYTES_MAX + 128 * 1024;
export const BATCH_LIFE_MS = 8_000;

const VERSION = 1;
const NAME_BYTES_MAX = 256;
const SIGNATURE_BYTES = 64;
const types = ['write', 'grant', 'compact', 'follow'] as const;
const targets = [null, 'mod', 'version'] as const;

export type Operation =
  /** Its value is encrypted. */
  | ({ readonly type: 'write'; readonly record: RecordUse | null } & Write)
  | { readonly type: 'grant'; readonly ttlSeconds: number }
  | { readonly type: 'compact'; readonly revision: number }
  /** The store has followed the main chain to the batch's `mainHeight`. `validators` is the canonical JSON of the set after it. */
  | { readonly type: 'follow'; readonly validators: Uint8Array };

/** A transaction of the store. Without operations it only asks for a block. */
export interface Batch {
  readonly sender: ValidatorId;
  /** Makes equal requests different batches. */
  readonly nonce: number;
  readonly notAfterMs: number;
  /** Each signer had executed the main chain to this height, and the store to this revision. */
  readonly mainHeight: number;
  readonly revision: number;
  readonly operations: readonly Operation[];
}

export interface Signature {
  readonly validator: ValidatorId;
  readonly signature: Uint8Array;
}

export function encodeBatch(batch: Batch): Uint8Array {
  const writer = new ByteWriter().u8(VERSION);
  writeText(writer, batch.sender);
  writer.u64(batch.nonce).u64(batch.notAfterMs).u64(batch.mainHeight).u64(batch.revision).u16(batch.operations.length);
  for (const operation of batch.operations) writeOperation(writer, operation);
  return writer.finish();
}

/** Values are views of `bytes`. Throws CODEC_*. */
export function decodeBatch(bytes: Uint8Array): Batch {
  const reader = new ByteReader(bytes);
  oneOf('version', [undefined, VERSION], reader.u8());
  const sender = readText(reader, NAME_BYTES_MAX) as ValidatorId;
  const [nonce, notAfterMs, mainHeight, revision] = [reader.u64(), reader.u64(), reader.u64(), reader.u64()];
  const length = atMost('operations', reader.u16(), BATCH_OPERATIONS_MAX);
  const operations = Array.from({ length }, () => readOperation(reader));
  reader.end();
  return { sender, nonce, notAfterMs, mainHeight, revision, operations };
}

/** Without the signatures: other signers do not make it another batch. */
export function batchHash(body: Uint8Array): Hash {
  return toHex(nativeBackend.sha256('kubectl-chain/store-batch/v1\0', body)) as Hash;
}

/** What the sender and the signers of a batch sign. A request for signatures has other bytes, so that nobody else can complete it. */
export function approvalBytes(chain: Hash, batch: Hash): Uint8Array {
  return Buffer.from(`kubectl-chain/store-approval/v1\0${chain}${batch}`, 'latin1');
}

export function encodeSigned(body: Uint8Array, signatures: readonly Signature[]): Uint8Array {
  const writer = new ByteWriter().u8(signatures.length);
  for (const { validator, signature } of signatures) writeText(writer, validator).bytes(signature);
  return writer.lengthPrefixed(body, SIGNED_BATCH_BYTES_MAX).finish();
}

/** Throws CODEC_*. */
export function decodeSigned(bytes: Uint8Array): { readonly body: Uint8Array; readonly signatures: Signature[] } {
  atMost('batch', bytes.length, SIGNED_BATCH_BYTES_MAX);
  const reader = new ByteReader(bytes);
  const signatures = Array.from({ length: atMost('signatures', reader.u8(), EMBEDDED_VALIDATORS_MAX) }, () => ({
    validator: readText(reader, NAME_BYTES_MAX) as ValidatorId,
    signature: reader.bytes(SIGNATURE_BYTES),
  }));
  const body = reader.lengthPrefixedView(SIGNED_BATCH_BYTES_MAX);
  reader.end();
  return { body, signatures };
}

function writeOperation(writer: ByteWriter, operation: Operation): ByteWriter {
  writer.u8(types.indexOf(operation.type));
  switch (operation.type) {
    case 'grant':
      return writer.u64(operation.ttlSeconds);
    case 'compact':
      return writer.u64(operation.revision);
    case 'follow':
      return writer.lengthPrefixed(operation.validators, BATCH_BYTES_MAX);
    case 'write': {
      const { key, compare, value, lease, record } = operation;
      writeText(writer, key).u8(targets.indexOf(compare?.target ?? null));
      if (compare !== null) writer.u64(compare.equals);
      writeText(writer, record?.id ?? '');
      if (record !== null) writer.u64(record.notAfterMs);
      // An encrypted value is never empty.
      return writer.u64(lease).lengthPrefixed(value ?? new Uint8Array(), BATCH_BYTES_MAX);
    }
  }
}

function readOperation(reader: ByteReader): Operation {
  const type = oneOf('operation', types, reader.u8());
  switch (type) {
    case 'grant':
      return { type, ttlSeconds: reader.u64() };
    case 'compact':
      return { type, revision: reader.u64() };
    case 'follow':
      return { type, validators: reader.lengthPrefixedView(BATCH_BYTES_MAX) };
    case 'write': {
      const key = readText(reader, WRITE_BYTES_MAX);
      const target = oneOf('comparison', targets, reader.u8());
      const compare = target === null ? null : { target, equals: reader.u64() };
      const id = readText(reader, NAME_BYTES_MAX);
      const record = id === '' ? null : { id, notAfterMs: reader.u64() };
      const lease = reader.u64();
      const value = reader.lengthPrefixedView(BATCH_BYTES_MAX);
      return { type, key, compare, record, lease, value: value.length === 0 ? null : value };
    }
  }
}

/** One byte for each character. */
export function writeText(writer: ByteWriter, text: string): ByteWriter {
  return writer.lengthPrefixed(Buffer.from(text, 'latin1'), WRITE_BYTES_MAX);
}

export function readText(reader: ByteReader, bytesMax = WRITE_BYTES_MAX): string {
  const { buffer, byteOffset, length } = reader.lengthPrefixedView(bytesMax);
  return Buffer.from(buffer, byteOffset, length).toString('latin1');
}

function atMost(field: string, value: number, max: number): number {
  if (value > max) throw new ChainError('CODEC_BINARY_RANGE', { field, value, max });
  return value;
}

export function oneOf<T>(field: string, choices: readonly (T | undefined)[], value: number): T {
  const found = choices[value];
  if (found === undefined) throw new ChainError('CODEC_BINARY_RANGE', { field, value, max: choices.length - 1 });
  return found;
}
