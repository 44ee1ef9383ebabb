/** Faults of a peer that serves blocks or a state, and networks that make a node fetch a state although the chain is short. */
import { ByteReader, ByteWriter } from '../../src/codec/index.ts';
import { decodeRange, serveRange } from '../../src/replica/blocks/sync.ts';
import { decodeBuckets } from '../../src/replica/snapshot/snapshot-server.ts';
import type { NodeDatabase } from '../../src/db/index.ts';
import { forever, withHandlers, withMesh, withWorld, type Fault } from './wrap.ts';

const NO_BLOCKS = new ByteWriter().u16(0).finish();
/** A node sends each peer this many requests for buckets at once. */
const FIRST_REQUESTS = 2;

/** A fault that reads the node's store, once it is open. */
const withStore =
  (fault: (store: () => NodeDatabase) => Fault): Fault =>
  (ports, context) => {
    let store: NodeDatabase;
    const capturing = withWorld(ports, (world) => ({
      openDatabase: async (...args) => (store = await world.openDatabase(...args)),
    }));
    return fault(() => store)(capturing, context);
  };

/** Sends each certificate with the block of the next height. */
export const servesWrongBlocks = withStore(
  (store) => (ports) =>
    withHandlers(ports, (handlers) => ({
      onRequest: async (from, method, request) => {
        if (method !== 'blocks') return handlers.onRequest(from, method, request);
        const block = (height: number): Uint8Array | undefined => store().block(height + 1);
        return serveRange({ block, certificate: (height) => store().certificate(height) }, request);
      },
    })),
);

/** The state that it offers is real, but the buckets that it sends are wrong. */
export const servesWrongBuckets: Fault = (ports) =>
  withHandlers(ports, (handlers) => ({
    onRequest: async (from, method, request) => {
      const answer = await handlers.onRequest(from, method, request);
      if (method !== 'buckets') return answer;
      const buckets = decodeBuckets(answer);
      const writer = new ByteWriter().u16(buckets.length);
      for (const [bucket, bytes] of buckets)
        writer.u16(bucket).lengthPrefixed(
          bytes.map((byte) => byte ^ 1),
          bytes.length,
        );
      return writer.finish();
    },
  }));

/** Never gets the first block: with an empty folder it needs a state, and afterwards it lacks the history. */
export const missesFirstBlock: Fault = (ports) =>
  withMesh(ports, (mesh) => ({
    request: async (to, method, request, timeoutMs) =>
      method === 'blocks' && new ByteReader(request).u64() === 1
        ? NO_BLOCKS
        : mesh.request(to, method, request, timeoutMs),
  }));

/** Gets no new blocks while it is more than `count` behind. It does get the history below a fetched state. */
export const missesBlocksBeyond = (count: number): Fault =>
  withStore(
    (store) => (ports) =>
      withMesh(ports, (mesh) => ({
        request: async (to, method, request, timeoutMs) => {
          const answer = await mesh.request(to, method, request, timeoutMs);
          const last = method === 'blocks' ? decodeRange(answer).at(-1)?.block.header.height : undefined;
          return (last ?? 0) > store().lastHeight() + count ? NO_BLOCKS : answer;
        },
      })),
  );

/**
 * Hears nothing until all peers are connected, so that it asks all of them for a state. Each peer answers only the first requests for buckets, so
 * the fetch stays incomplete until the test kills the node.
 */
export const stallsSnapshot: Fault = (ports) => {
  const connected = new Set<string>();
  const requests = new Map<string, number>();
  const allConnected = Promise.withResolvers<void>();
  const deaf = withHandlers(ports, (handlers, { genesis }) => {
    const hasAll = (): boolean => connected.size === genesis.genesis.validators.length - 1;
    return {
      onPeerUp: (peer) => {
        handlers.onPeerUp(peer);
        connected.add(peer);
        if (hasAll()) allConnected.resolve();
      },
      onMessage: (...args) => {
        if (hasAll()) handlers.onMessage(...args);
      },
    };
  });
  return withMesh(deaf, (mesh) => ({
    request: async (to, method, ...rest) => {
      await allConnected.promise;
      if (method !== 'buckets') return mesh.request(to, method, ...rest);
      const count = (requests.get(to) ?? 0) + 1;
      requests.set(to, count);
      return count > FIRST_REQUESTS ? forever() : mesh.request(to, method, ...rest);
    },
  }));
};
