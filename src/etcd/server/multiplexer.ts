import type { Server } from '@grpc/grpc-js';
import * as http from 'node:http';
import * as http2 from 'node:http2';
import type { TLSSocket } from 'node:tls';
import type { HttpAnswer } from './health.ts';

/** grpc-js has no public way to share a connection: it answers every other request with 415. */
interface GrpcInternals {
  _streamHandler(interceptors: [], stream: http2.ServerHttp2Stream, headers: http2.IncomingHttpHeaders): void;
}

/** As grpc-js sets them: with Node's default of 10 MB, one large list would make the session refuse other calls. */
const SESSION_OPTIONS = {
  maxSessionMemory: Number.MAX_SAFE_INTEGER,
  maxSendHeaderBlockLength: Number.MAX_SAFE_INTEGER,
};

/** Serves gRPC, and plain requests over HTTP/1.1 or HTTP/2, on one port, as etcd does. `answer` must not reject. */
export function multiplex(
  grpc: Server,
  answer: (method: string, target: string) => Promise<HttpAnswer>,
): (socket: TLSSocket) => void {
  const http1Server = http.createServer(({ method = '', url = '' }, response) => {
    void answer(method, url).then(({ status, headers, body }) => response.writeHead(status, headers).end(body));
  });
  const http2Server = http2.createServer(SESSION_OPTIONS);
  http2Server.on('stream', (stream: http2.ServerHttp2Stream, request) => {
    if (request['content-type']?.startsWith('application/grpc'))
      return (grpc as unknown as GrpcInternals)._streamHandler([], stream, request);
    stream.on('error', () => stream.destroy()).resume();
    void answer(request[':method'] ?? '', request[':path'] ?? '').then(({ status, headers, body }) => {
      if (stream.closed || stream.destroyed) return;
      stream.respond({ ':status': status, ...headers });
      // The response to HEAD has ended with its headers.
      if (stream.writable) stream.end(body);
    });
  });
  return (socket) => void (socket.alpnProtocol === 'h2' ? http2Server : http1Server).emit('connection', socket);
}
