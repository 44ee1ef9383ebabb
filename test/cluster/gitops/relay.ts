/** Carries connections into a private network namespace and out of it. As a script: `relay.ts PORT SOCKET`. */
import { connect, createServer, type ListenOptions, type NetConnectOpts, type Server } from 'node:net';
import { pipeline } from 'node:stream';

export const relay = (from: ListenOptions, to: NetConnectOpts): Server =>
  createServer({ noDelay: true }, (client) => pipeline(client, connect(to).setNoDelay(), client, () => {})).listen(
    from,
  );

if (import.meta.main) {
  const [port, path = ''] = process.argv.slice(2);
  relay({ host: '127.0.0.1', port: Number(port) }, { path });
}
