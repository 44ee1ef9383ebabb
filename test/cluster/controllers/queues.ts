import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

/** What KEDA's scaler `metrics-api` polls. */
export interface Queues {
  readonly port: number;
  readonly lengths: { orders: number; invoices: number };
  readonly close: () => void;
}

export async function serveQueues(): Promise<Queues> {
  const lengths = { orders: 0, invoices: 0 };
  const server = createServer((_, response) => response.end(JSON.stringify(lengths))).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return { port: (server.address() as AddressInfo).port, lengths, close: () => void server.close() };
}
