/** Takes the place of the failover or the Service, and leads to the first node. Like the agents of Konnectivity, it gives its connections several source addresses. */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { onTestFinished } from 'vitest';
import { terminate } from '../../../tools/control-plane/process.ts';
import type { Playground } from '../../../tools/playground/playground.ts';

const AGENTS = ['127.0.0.2', '127.0.0.3', '127.0.0.4'];

export interface Tunnel {
  /** What the node sends on the open connections stays on its way, until the returned function is called. */
  readonly delayAnswers: () => () => void;
}

/** It ends with the test. */
export async function startTunnel({ state }: Playground): Promise<Tunnel> {
  const [hook, port] = [state.hooks[0]!, state.nodes[0]!.ports.webhook];
  const links: { readonly client: Socket; readonly node: Socket }[] = [];
  const options = { noDelay: true, allowHalfOpen: true };
  const server = createServer(options, (client) => {
    const node = connect({ ...options, host: '127.0.0.1', port, localAddress: AGENTS[links.length % AGENTS.length]! });
    links.push({ client, node });
    client.on('error', () => node.destroy());
    node.on('error', () => client.destroy());
    client.pipe(node).pipe(client);
  });
  await terminate(hook.process!, 20_000);
  await once(server.listen(hook.port, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    server.close();
    for (const socket of links.flatMap(({ client, node }) => [client, node])) socket.destroy();
  });
  return {
    delayAnswers: () => {
      const delayed = links.filter(({ client }) => client.writable);
      for (const { client, node } of delayed) node.unpipe(client);
      return () => delayed.forEach(({ client, node }) => node.pipe(client));
    },
  };
}
