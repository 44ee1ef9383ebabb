import { Server, status, type MethodDefinition, type sendUnaryData, type ServerUnaryCall } from '@grpc/grpc-js';
import { StoreRefusal, type KeyValueStore, type ServeEtcd } from '../ports.ts';
import { answerHttp } from './health.ts';
import { listen } from './listener.ts';
import { listAlarms, statusOf } from './maintenance.ts';
import { denial, etcdError, RpcError } from './messages.ts';
import { etcdApiMetrics } from './metrics.ts';
import { multiplex } from './multiplexer.ts';
import { METHODS } from './protocol.ts';
import { range, respondInParts } from './range.ts';
import type { WatchCall } from './watch-stream.ts';
import { requiresLeader, Watches } from './watches.ts';
import { compact, deleteRange, leaseGrant, put, REQUEST_BYTES_MAX, txn } from './writes.ts';

/** As in etcd: a request that is a little too large gets etcd's error, and gRPC refuses a larger one by its stated length. */
const MESSAGE_BYTES_MAX = REQUEST_BYTES_MAX + 512 * 1024;
/** In an outage every request is refused, and repeated. */
const WARN_EVERY_MS = 10_000;

/** gRPC answers every other method with UNIMPLEMENTED and its name. */
export const serveEtcd: ServeEtcd = async ({ store, settings, registry, log }) => {
  let warnedAtMs = -Infinity;
  /** The client gets only etcd's fixed text. */
  const warnUnavailable = ({ message }: StoreRefusal): void => {
    if (performance.now() - warnedAtMs < WARN_EVERY_MS) return;
    warnedAtMs = performance.now();
    log.warn({ reason: message }, 'the store is unavailable');
  };
  const toRpcError = (error: unknown): RpcError => {
    if (error instanceof RpcError) return error;
    if (error instanceof StoreRefusal) {
      if (error.reason === 'no-leader' || error.reason === 'timed-out') warnUnavailable(error);
      if (error.reason !== 'denied') return etcdError(error.reason);
      log.warn({ reason: error.message }, 'a write to the store was denied');
      return denial(error.message);
    }
    log.error({ err: error }, 'a request of the etcd API failed');
    return new RpcError(status.INTERNAL, 'the request failed, and its outcome is unknown: see the log of the node');
  };
  const server = new Server({ 'grpc.max_receive_message_length': MESSAGE_BYTES_MAX, 'grpc.enable_channelz': 0 });
  const watches = new Watches(store, toRpcError);
  const metrics = etcdApiMetrics(registry, () => watches.size);

  /** `answer` may return its response encoded, in parts. */
  function unary<Request, Response>(
    definition: Pick<MethodDefinition<Request, Response>, 'path' | 'requestDeserialize' | 'responseSerialize'>,
    answer: (store: KeyValueStore, request: Request) => Response | Promise<Response | Buffer[]>,
  ): void {
    const method = definition.path.slice(definition.path.lastIndexOf('/') + 1);
    const seconds = metrics.requestSeconds.labels(method);
    const handle = async (
      call: ServerUnaryCall<Request, Response>,
      respond: sendUnaryData<Response>,
    ): Promise<void> => {
      const sinceMs = performance.now();
      let code = status.OK;
      try {
        if (!store.hasLeader && requiresLeader(call.metadata)) throw new StoreRefusal('no-leader');
        const response = await answer(store, call.request);
        if (Array.isArray(response)) respondInParts(call, response);
        else respond(null, response);
      } catch (cause) {
        const error = toRpcError(cause);
        code = error.code;
        respond(error);
      }
      metrics.requests.inc({ method, code: status[code] });
      seconds.observe((performance.now() - sinceMs) / 1_000);
    };
    const { path, responseSerialize, requestDeserialize } = definition;
    const handler = (...args: Parameters<typeof handle>): void => void handle(...args);
    server.register(path, handler, responseSerialize, requestDeserialize, 'unary');
  }
  unary(METHODS.Range, range);
  unary(METHODS.Put, put);
  unary(METHODS.DeleteRange, deleteRange);
  unary(METHODS.Txn, txn);
  unary(METHODS.Compact, compact);
  unary(METHODS.LeaseGrant, leaseGrant);
  unary(METHODS.Status, statusOf);
  unary(METHODS.Alarm, listAlarms);
  server.addService({ Watch: METHODS.Watch }, { Watch: (call: WatchCall) => watches.serve(call) });

  const serve = multiplex(server, (method, target) => answerHttp(store, method, target));
  const close = await listen(serve, settings, log).catch((error: unknown) => {
    watches.stop();
    throw error;
  });
  return {
    stop: () => {
      watches.stop();
      return close();
    },
  };
};
