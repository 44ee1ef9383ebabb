import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type SecureContextOptions, type TLSSocket } from 'node:tls';
import { isDeepStrictEqual } from 'node:util';
import type { Logger } from 'pino';
import type { StoreSettings } from '../../config/config.ts';
import { readText } from '../../config/files.ts';
import { readKeyPair } from '../../config/identity.ts';
import { bindAddress, listening } from '../../config/listen.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { Connections } from '../../net/inbound-connections.ts';

/** An API server opens one connection for each version of each resource. The limit leaves file descriptors for consensus. */
const CONNECTIONS_MAX = 16_384;
/** After a restart of the node, an API server reopens all its connections at once. */
const BACKLOG = 4_096;
export const HANDSHAKE_LIMITS = {
  unauthenticatedConnectionsMax: 1_024,
  unauthenticatedPerAddressMax: 768,
  unauthenticatedIdleMs: 20_000,
};
/** Frees the watches of a machine that has vanished. */
const KEEP_ALIVE_MS = 30_000;
/** A new connection finds certificates that were replaced at least this long ago. */
const REREAD_MS = 1_000;

/**
 * Gives `serve` the connections of clients with a certificate of `clientCa`. Returns the function that closes all.
 * Throws NODE_PORT_IN_USE, NODE_FILE_UNREADABLE, NODE_TLS_PAIR.
 */
export async function listen(
  serve: (socket: TLSSocket) => void,
  settings: StoreSettings['api'],
  log: Logger,
): Promise<() => Promise<void>> {
  let credentials = readCredentials(settings);
  let readAtMs = performance.now();
  const listener = createServer({
    ...credentials,
    requestCert: true,
    rejectUnauthorized: true,
    ALPNProtocols: ['h2', 'http/1.1'],
    noDelay: true,
    keepAlive: true,
    keepAliveInitialDelay: KEEP_ALIVE_MS,
  });
  listener.maxConnections = CONNECTIONS_MAX;
  listener.prependListener('connection', () => {
    if (performance.now() - readAtMs < REREAD_MS) return;
    readAtMs = performance.now();
    try {
      const next = readCredentials(settings);
      if (!isDeepStrictEqual(next, credentials)) listener.setSecureContext(next);
      credentials = next;
    } catch (error) {
      log.warn({ err: error }, 'the etcd API keeps its old certificates, because the new ones are unusable');
    }
  });
  const connections = new Connections(
    listener,
    HANDSHAKE_LIMITS,
    (socket) => socket.authorized,
    (reason) => log.debug({ reason }, 'the etcd API closed an unauthenticated connection'),
  );
  listener.on('secureConnection', (socket) => serve(socket.on('error', () => socket.destroy())));
  listener.listen({ ...bindAddress(settings.listen), backlog: BACKLOG });
  await listening('etcd API', settings.listen, once(listener, 'listening'));
  listener.on('error', (error) => log.warn({ err: error }, 'the etcd API could not accept a connection'));

  return async () => {
    const closed = once(listener.close(), 'close');
    // After a broken connection a client resumes its watches. It would give them up if gRPC cancelled them.
    connections.destroyAll();
    await closed;
  };
}

function readCredentials(settings: StoreSettings['api']): SecureContextOptions {
  const { key, cert } = readKeyPair('etcd API', settings);
  const [what, file] = ['client CA of the etcd API', settings.clientCa];
  const ca = readText(what, file);
  try {
    new X509Certificate(ca);
  } catch (cause) {
    throw new ChainError('NODE_FILE_UNREADABLE', { what, file, reason: 'it has no PEM certificate' }, { cause });
  }
  return { key, cert, ca };
}
