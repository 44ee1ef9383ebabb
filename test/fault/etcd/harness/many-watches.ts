import { once } from 'node:events';
import { connect, type ClientHttp2Session, type ClientHttp2Stream } from 'node:http2';
import { METHODS, type WatchRequest } from '../../../../src/etcd/server/protocol.ts';
import { bytes, EtcdClient } from './client.ts';
import type { Endpoint } from './endpoint.ts';
import { tlsOf } from './http.ts';

const HANDSHAKES_AT_ONCE = 100;

/** Opens a connection for each watch, as an API server does for its resources, and writes their key. Returns how many watches report the write. */
export async function watchOnConnections(endpoint: Endpoint, count: number): Promise<number> {
  const message = METHODS.Watch.requestSerialize({ createRequest: { key: bytes('watched') } } as WatchRequest);
  // gRPC's framing: a zero for "not compressed", and the length.
  const frame = Buffer.concat([Buffer.of(0, 0, 0, 0, message.length), message]);
  const headers = { ':method': 'POST', ':path': METHODS.Watch.path, 'content-type': 'application/grpc' };
  const tls = tlsOf(endpoint);
  const sessions: ClientHttp2Session[] = [];
  const streams: ClientHttp2Stream[] = [];
  async function open(): Promise<void> {
    while (sessions.length < count) {
      // The stream reports the errors of its session.
      const session = connect(endpoint.url, tls).on('error', () => {});
      const stream = session.request(headers);
      sessions.push(session);
      streams.push(stream);
      stream.write(frame);
      await once(stream, 'data');
    }
  }
  try {
    await Promise.all(Array.from({ length: HANDSHAKES_AT_ONCE }, open));
    using client = new EtcdClient(endpoint);
    const events = Promise.all(streams.map((stream) => once(stream, 'data')));
    await client.put('watched', 'new value');
    return (await events).filter(([data]) => String(data).includes('new value')).length;
  } finally {
    for (const session of sessions) session.destroy();
  }
}
