import { randomInt } from 'node:crypto';
import { createSocket, type Socket } from 'node:dgram';
import { createServer } from 'node:net';

/**
 * Below the range from which Linux takes the local ports of outgoing connections (32768 and up). So a killed server finds its port free when it
 * starts again, which is not certain for a port that the system selects. The stored chains in test/released have fixed ports above these.
 */
const PORT_MIN = 11_000;
const PORT_MAX = 18_000;
const ATTEMPTS_MAX = 200;

/**
 * A port that this process received is reserved until the process ends, also while no server listens there. The reservation is the UDP port of the
 * same number, which nothing here uses. So a server that is stopped for a while finds its port again, whatever other tests start meanwhile.
 */
const kept = new Set<Socket>();

/**
 * Different free ports of 127.0.0.1. No other process gets them from this function while this one runs. Other processes may still take one before it
 * is used, so a caller tries again with another port if its server cannot start.
 */
export async function freePorts(count: number): Promise<number[]> {
  const ports = new Set<number>();
  for (let attempt = 0; ports.size < count; attempt += 1) {
    if (attempt > ATTEMPTS_MAX + count) throw new Error(`no ${count} free ports between ${PORT_MIN} and ${PORT_MAX}`);
    const port = randomInt(PORT_MIN, PORT_MAX);
    if (await reserve(port)) ports.add(port);
  }
  return [...ports];
}

/** The first of `count` consecutive ports. */
export async function freePortRange(count: number): Promise<number> {
  for (;;) {
    const [first = 0] = await freePorts(1);
    let reserved = 1;
    while (reserved < count && (await reserve(first + reserved))) reserved += 1;
    if (reserved === count) return first;
  }
}

export async function freePortPair(): Promise<readonly [number, number]> {
  const first = await freePortRange(2);
  return [first, first + 1];
}

async function reserve(port: number): Promise<boolean> {
  const sign = await keep(port);
  if (sign === undefined) return false;
  if (await isFree(port)) kept.add(sign);
  else sign.close();
  return kept.has(sign);
}

/** Undefined if any process has it, including this one. */
function keep(port: number): Promise<Socket | undefined> {
  return new Promise((resolve) => {
    const socket = createSocket('udp4');
    socket.once('error', () => {
      socket.close();
      resolve(undefined);
    });
    socket.bind({ port, address: '127.0.0.1', exclusive: true }, () => {
      socket.unref();
      resolve(socket);
    });
  });
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen({ port, host: '127.0.0.1', exclusive: true }, () => server.close(() => resolve(true)));
  });
}
