import { ServerCredentials, type Server } from '@grpc/grpc-js';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import type { Logger } from 'pino';
import type { StoreSettings } from '../../config/config.ts';
import { readText } from '../../config/files.ts';
import { readKeyPair } from '../../config/identity.ts';
import { bindAddress, listening } from '../../config/listen.ts';
import { ChainError } from '../../errors/chain-error.ts';

/** An API server opens one for each resource. */
const CONNECTIONS_MAX = 1024;
/** Frees the watches of a machine that has vanished. */
const KEEP_ALIVE_MS = 30_000;
/** A new connection finds certificates that were replaced at least this long ago. */
const REREAD_MS = 1_000;

/**
 * Gives `server` the connections of clients with a certificate of `clientCa`. Returns the function that closes all.
 * Throws NODE_PORT_IN_USE, NODE_FILE_UNREADABLE, NODE_TLS_PAIR.
 */
export async function listen(
  server: Server,
  settings: StoreSettings['api'],
  log: Logger,
): Promise<() => Promise<void>> {
  let credentials = readCredentials(settings);
  let injector = server.createConnectionInjector(credentials);
  let readAtMs = performance.now();
  const reread = (): void => {
    readAtMs = performance.now();
    try {
      const next = readCredentials(settings);
      if (next._equals(credentials)) return;
      injector = server.createConnectionInjector(next);
      credentials = next;
    } catch (error) {
      log.warn({ err: error }, 'the etcd API keeps its certificates, because the new ones are unusable');
    }
  };

  const sockets = new Set<Socket>();
  const listener = createServer({ noDelay: true, keepAlive: true, keepAliveInitialDelay: KEEP_ALIVE_MS }, (socket) => {
    if (performance.now() - readAtMs >= REREAD_MS) reread();
    sockets.add(socket.once('close', () => sockets.delete(socket)));
    injector.injectConnection(socket);
  });
  listener.maxConnections = CONNECTIONS_MAX;
  await listening('etcd API', settings.listen, once(listener.listen(bindAddress(settings.listen)), 'listening'));
  listener.on('error', (error) => log.warn({ err: error }, 'the etcd API could not accept a connection'));

  return async () => {
    const closed = once(listener.close(), 'close');
    // After a broken connection a client resumes its watches. It would give them up if gRPC cancelled them.
    for (const socket of sockets) socket.destroy();
    await closed;
    server.forceShutdown();
  };
}

function readCredentials(settings: StoreSettings['api']): ServerCredentials {
  const { key, cert } = readKeyPair('etcd API', settings);
  const [what, file] = ['client CA of the etcd API', settings.clientCa];
  const authorities = readText(what, file);
  try {
    void new X509Certificate(authorities);
  } catch (cause) {
    throw new ChainError('NODE_FILE_UNREADABLE', { what, file, reason: 'it has no PEM certificate' }, { cause });
  }
  const pair = { private_key: Buffer.from(key), cert_chain: Buffer.from(cert) };
  return ServerCredentials.createSsl(Buffer.from(authorities), [pair], true);
}
