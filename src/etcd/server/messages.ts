/** What several answers have in common: headers, keys with their values, and etcd's errors. */
import { status } from '@grpc/grpc-js';
import type { KeyValue, RefusalReason } from '../ports.ts';
import type { Header, KeyValueMessage } from './protocol.ts';

/** To its clients, a node is an etcd of one member. */
export const MEMBER_ID = 1;
const NO_BYTES = Buffer.alloc(0);
/** The reason travels in a header, and names a key of any length. */
const REASON_CHARACTERS_MAX = 1_000;

export const headerAt = (revision: number): Header => ({ memberId: MEMBER_ID, revision });

export function keyValueMessage(row: KeyValue, withValue = true): KeyValueMessage {
  return {
    key: Buffer.from(row.key, 'latin1'),
    createRevision: row.createRevision,
    modRevision: row.modRevision,
    version: row.version,
    value: withValue ? row.value() : NO_BYTES,
    lease: row.lease,
  };
}

/** From etcd's `api/v3rpc/rpctypes/error.go`. Clients recognise an error by its text, so only `denial` adds to one. */
const ETCD_ERRORS = {
  compacted: [status.OUT_OF_RANGE, 'mvcc: required revision has been compacted'],
  'future-revision': [status.OUT_OF_RANGE, 'mvcc: required revision is a future revision'],
  'lease-not-found': [status.NOT_FOUND, 'requested lease not found'],
  'too-large': [status.INVALID_ARGUMENT, 'request is too large'],
  'no-space': [status.RESOURCE_EXHAUSTED, 'mvcc: database space exceeded'],
  'too-many-requests': [status.RESOURCE_EXHAUSTED, 'too many requests'],
  'no-leader': [status.UNAVAILABLE, 'no leader'],
  denied: [status.PERMISSION_DENIED, 'permission denied'],
  'timed-out': [status.UNAVAILABLE, 'request timed out'],
  'empty-key': [status.INVALID_ARGUMENT, 'key is not provided'],
  'value-provided': [status.INVALID_ARGUMENT, 'value is provided'],
  'lease-provided': [status.INVALID_ARGUMENT, 'lease is provided'],
  'invalid-sort': [status.INVALID_ARGUMENT, 'invalid sort option'],
  'ttl-too-large': [status.OUT_OF_RANGE, 'too large lease TTL'],
} as const satisfies Record<RefusalReason, unknown> & Record<string, readonly [status, string]>;

/** Reaches the client as this gRPC status. */
export class RpcError extends Error {
  readonly code: status;

  constructor(code: status, message: string) {
    super(message);
    this.code = code;
  }
}

export function etcdError(name: keyof typeof ETCD_ERRORS): RpcError {
  const [code, text] = ETCD_ERRORS[name];
  return new RpcError(code, `etcdserver: ${text}`);
}

/** An API server does not interpret this error, and shows it to its user. The reason may be the text of another node. */
export function denial(reason: string): RpcError {
  const { code, message } = etcdError('denied');
  const text = reason.slice(0, REASON_CHARACTERS_MAX).replaceAll(/\p{C}/gu, '?');
  return new RpcError(
    code,
    `${message}: kubectl-chain: ${text} (nothing was stored; see docs/optional/store.md#what-is-refused)`,
  );
}

export const unimplemented = (what: string): RpcError =>
  new RpcError(status.UNIMPLEMENTED, `the store of kubectl-chain does not implement ${what}`);
