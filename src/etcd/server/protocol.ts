/** The part of etcd's gRPC API that the store serves. The definitions are etcd's own; the types name the fields that we use. */
import type { MethodDefinition, ServiceDefinition } from '@grpc/grpc-js';
import { loadSync } from '@grpc/proto-loader';
import { fileURLToPath } from 'node:url';

export interface Header {
  readonly memberId: number;
  readonly revision: number;
}

export interface KeyValueMessage {
  readonly key: Buffer;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly value: Buffer;
  readonly lease: number;
}

export const SortOrder = { none: 0, ascend: 1, descend: 2 } as const;
export const SortTarget = { key: 0, value: 4 } as const;

export interface RangeRequest {
  readonly key: Buffer;
  readonly rangeEnd: Buffer;
  readonly limit: number;
  readonly revision: number;
  readonly sortOrder: number;
  readonly sortTarget: number;
  readonly serializable: boolean;
  readonly keysOnly: boolean;
  readonly countOnly: boolean;
  readonly minModRevision: number;
  readonly maxModRevision: number;
  readonly minCreateRevision: number;
  readonly maxCreateRevision: number;
}

export interface RangeResponse {
  readonly header: Header;
  readonly kvs: readonly KeyValueMessage[];
  readonly more: boolean;
  readonly count: number;
}

export interface PutRequest {
  readonly key: Buffer;
  readonly value: Buffer;
  readonly lease: number;
  readonly prevKv: boolean;
  readonly ignoreValue: boolean;
  readonly ignoreLease: boolean;
}

export interface PutResponse {
  readonly header: Header;
  readonly prevKv: KeyValueMessage | null;
}

export interface DeleteRangeRequest {
  readonly key: Buffer;
  readonly rangeEnd: Buffer;
  readonly prevKv: boolean;
}

export interface DeleteRangeResponse {
  readonly header: Header;
  readonly deleted: number;
  readonly prevKvs: readonly KeyValueMessage[];
}

export const CompareResult = { equal: 0 } as const;
export const CompareTarget = { version: 0, mod: 2 } as const;

export interface Compare {
  readonly result: number;
  readonly target: number;
  readonly key: Buffer;
  readonly rangeEnd: Buffer;
  readonly version?: number;
  readonly modRevision?: number;
}

export interface RequestOp {
  readonly requestRange?: RangeRequest;
  readonly requestPut?: PutRequest;
  readonly requestDeleteRange?: DeleteRangeRequest;
}

export interface ResponseOp {
  readonly responseRange?: RangeResponse;
  readonly responsePut?: PutResponse;
  readonly responseDeleteRange?: DeleteRangeResponse;
}

export interface TxnRequest {
  readonly compare: readonly Compare[];
  readonly success: readonly RequestOp[];
  readonly failure: readonly RequestOp[];
}

export interface TxnResponse {
  readonly header: Header;
  readonly succeeded: boolean;
  readonly responses: readonly ResponseOp[];
}

export interface Lease {
  readonly ID: number;
  readonly TTL: number;
}

export interface StatusResponse {
  readonly header: Header;
  readonly version: string;
  readonly dbSize: number;
  readonly dbSizeInUse: number;
  readonly leader: number;
  readonly raftIndex: number;
  readonly raftAppliedIndex: number;
  readonly errors: readonly string[];
}

export const AlarmAction = { get: 0 } as const;
export const AlarmType = { NONE: 0, NOSPACE: 1, CORRUPT: 2 } as const;

export interface AlarmRequest {
  readonly action: number;
  readonly alarm: number;
}

export interface AlarmResponse {
  readonly header: Header;
  readonly alarms: readonly { readonly memberID: number; readonly alarm: number }[];
}

/** Also the numbers of the filters that leave such events out. */
export const EventType = { put: 0, delete: 1 } as const;

export interface WatchCreateRequest {
  readonly key: Buffer;
  readonly rangeEnd: Buffer;
  readonly startRevision: number;
  readonly progressNotify: boolean;
  readonly filters: readonly number[];
  readonly prevKv: boolean;
  readonly watchId: number;
}

export interface WatchRequest {
  readonly createRequest?: WatchCreateRequest;
  readonly cancelRequest?: { readonly watchId: number };
  readonly progressRequest?: object;
}

export interface WatchEvent {
  readonly type: number;
  readonly kv: KeyValueMessage;
  readonly prevKv: KeyValueMessage | null;
}

export interface WatchResponse {
  readonly header: Header;
  readonly watchId: number;
  readonly created?: boolean;
  readonly canceled?: boolean;
  readonly compactRevision?: number;
  readonly cancelReason?: string;
  readonly events?: readonly WatchEvent[];
}

// `cmd/build.ts` puts the files beside the bundle.
const definitions = loadSync(fileURLToPath(new URL('./rpc.proto', import.meta.url)), {
  longs: Number,
  defaults: true,
});

function method<Request, Response>(service: string, name: string): MethodDefinition<Request, Response> {
  return (definitions[`etcdserverpb.${service}`] as ServiceDefinition)[name] as MethodDefinition<Request, Response>;
}

/** A decoded message has all fields, except those of a `oneof`. One that is to be encoded may leave out any. */
export const METHODS = {
  Range: method<RangeRequest, RangeResponse>('KV', 'Range'),
  Put: method<PutRequest, PutResponse>('KV', 'Put'),
  DeleteRange: method<DeleteRangeRequest, DeleteRangeResponse>('KV', 'DeleteRange'),
  Txn: method<TxnRequest, TxnResponse>('KV', 'Txn'),
  Compact: method<{ readonly revision: number }, { readonly header: Header }>('KV', 'Compact'),
  LeaseGrant: method<Lease, Lease & { readonly header: Header }>('Lease', 'LeaseGrant'),
  Status: method<object, StatusResponse>('Maintenance', 'Status'),
  Alarm: method<AlarmRequest, AlarmResponse>('Maintenance', 'Alarm'),
  Watch: method<WatchRequest, WatchResponse>('Watch', 'Watch'),
};
