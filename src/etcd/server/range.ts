import { timeSlicer } from '../../api/time-slicer.ts';
import type { KeyValueStore } from '../ports.ts';
import { etcdError, headerAt, keyValueMessage, unimplemented } from './messages.ts';
import {
  METHODS,
  SortOrder,
  SortTarget,
  type KeyValueMessage,
  type RangeRequest,
  type RangeResponse,
} from './protocol.ts';

/** A slice ends at whichever limit it reaches first. It is read, decrypted and encoded within a few milliseconds. */
const SLICE_KEYS_MAX = 256;
const SLICE_BYTES_MAX = 1 << 20;

/** Throws RpcError. */
export function checkRange(request: RangeRequest): void {
  const { key, sortOrder, sortTarget } = request;
  if (key.length === 0) throw etcdError('empty-key');
  if (sortOrder < 0 || sortOrder > SortOrder.descend || sortTarget < 0 || sortTarget > SortTarget.value)
    throw etcdError('invalid-sort');
  if (sortOrder === SortOrder.descend || sortTarget !== SortTarget.key)
    throw unimplemented('another order than ascending by key');
  if (request.minModRevision || request.maxModRevision || request.minCreateRevision || request.maxCreateRevision)
    throw unimplemented('filters by revision');
}

/**
 * An encoded RangeResponse, in parts: protobuf reads messages that follow each other as one, and joins their lists. So a long list never exists as
 * objects, and consensus runs between its slices. All slices are read at one revision.
 */
export async function range(store: KeyValueStore, request: RangeRequest): Promise<Buffer[]> {
  checkRange(request);
  if (!request.serializable) await store.barrier();
  const header = headerAt(store.revision);
  const revision = request.revision > 0 ? request.revision : store.revision;
  const whole = { key: request.key.toString('latin1'), end: request.rangeEnd.toString('latin1') };
  if (request.countOnly) return [encode({ header, count: store.count(whole, revision) })];

  const limit = request.limit > 0 ? request.limit : Infinity;
  const parts: Buffer[] = [];
  const pause = timeSlicer();
  for (let key = whole.key, found = 0; ; await pause()) {
    const asked = Math.min(SLICE_KEYS_MAX, limit - found);
    const rows = store.range({ key, end: whole.end }, revision, asked);
    const kvs: KeyValueMessage[] = [];
    let bytes = 0;
    for (const row of rows) {
      const kv = keyValueMessage(row, !request.keysOnly);
      kvs.push(kv);
      key = `${row.key}\0`;
      bytes += kv.value.length;
      if (bytes >= SLICE_BYTES_MAX) break;
    }
    found += kvs.length;
    const isExhausted = whole.end === '' || (rows.length < asked && kvs.length === rows.length);
    if (isExhausted || found === limit) {
      const count = isExhausted ? found : store.count(whole, revision);
      return [...parts, encode({ header, kvs, count, more: count > found })];
    }
    parts.push(encode({ kvs }));
  }
}

const encode = (part: Partial<RangeResponse>): Buffer => METHODS.Range.responseSerialize(part as RangeResponse);

/**
 * grpc-js copies each message into a frame, and needs only `byteLength` and `copy` for that. Each part is freed as soon as it is there, so a list is in
 * memory about once, where `Buffer.concat` would hold it three times.
 */
export function joinParts(parts: readonly Buffer[]): Buffer {
  if (parts.length === 1) return parts[0]!;
  const copy = (frame: Buffer, offset: number): void => {
    for (const part of parts) {
      offset += part.copy(frame, offset);
      // A small part shares its memory with other buffers.
      if (part.byteLength === part.buffer.byteLength) (part.buffer as ArrayBuffer).transfer(0);
    }
  };
  return { byteLength: parts.reduce((sum, part) => sum + part.byteLength, 0), copy } as unknown as Buffer;
}
