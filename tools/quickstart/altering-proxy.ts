import { readFileSync } from 'node:fs';
import { createServer, request, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { httpsTransport, type Credential } from '../../src/client/transport.ts';

const RETRY_MS = 200;
const TIMEOUT_MS = 30_000;
const CHECKPOINT = '/v1/checkpoint?fresh=1';

export interface AlteringProxyOptions {
  /** API of the node that it stands for. */
  readonly target: string;
  /** Certificate, key and authority of the API of that node: a dishonest node has its own keys. */
  readonly certificateFile: string;
  readonly keyFile: string;
  readonly caFile: string;
  readonly credential: Credential | undefined;
  /** The change: each occurrence of `from` in the payload of a record becomes `to`. */
  readonly from: string;
  readonly to: string;
}

export interface AlteringProxy {
  readonly url: string;
  /** Records that it changed so far. */
  readonly altered: () => number;
  /** Resolves when the node has every block that a client may have seen elsewhere. */
  readonly catchUp: () => Promise<void>;
  readonly stop: () => Promise<void>;
}

/** A node that serves changed records: it forwards every answer, but replaces text in records. */
export async function startAlteringProxy(options: AlteringProxyOptions): Promise<AlteringProxy> {
  const ca = readFileSync(options.caFile);
  // A busy node gets its cosignatures late. The client would then read from another node, and never see the lie.
  let checkpoint = await checkpointOf(options, ca.toString());
  let altered = 0;

  const alterLeaf = (leaf: string): string => {
    const text = Buffer.from(leaf, 'base64').toString('utf8');
    const record = JSON.parse(text) as { tx?: { payload: string } };
    if (record.tx === undefined) return leaf;
    const payload = Buffer.from(record.tx.payload, 'base64').toString('utf8');
    if (!payload.includes(options.from)) return leaf;
    altered += 1;
    const changed = Buffer.from(payload.replaceAll(options.from, options.to)).toString('base64');
    return Buffer.from(text.replace(record.tx.payload, changed)).toString('base64');
  };

  const server: Server = createServer(
    { cert: readFileSync(options.certificateFile), key: readFileSync(options.keyFile) },
    (incoming, outgoing) => {
      const { url = '/', method = 'GET', headers } = incoming;
      if (url === CHECKPOINT) return void outgoing.end(checkpoint);
      const forwarded = request(new URL(url, options.target), { method, headers, ca }, (answer) => {
        const chunks: Buffer[] = [];
        answer.on('data', (chunk: Buffer) => chunks.push(chunk));
        answer.on('end', () => {
          const text = Buffer.concat(chunks).toString('utf8');
          const body = text.replaceAll(
            /"leaf":"([A-Za-z0-9+/=]+)"/g,
            (_, leaf: string) => `"leaf":"${alterLeaf(leaf)}"`,
          );
          const type = answer.headers['content-type'] ?? 'application/json';
          outgoing.writeHead(answer.statusCode ?? 502, { 'content-type': type }).end(body);
        });
      }).on('error', () => outgoing.destroy());
      incoming.pipe(forwarded);
    },
  );
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen({ host: '127.0.0.1', port: 0 }, resolve);
  });
  const { port } = server.address() as AddressInfo;
  return {
    url: `https://127.0.0.1:${port}`,
    altered: () => altered,
    catchUp: async () => {
      checkpoint = await checkpointOf(options, ca.toString());
    },
    stop: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

async function checkpointOf({ target, credential }: AlteringProxyOptions, caBundle: string): Promise<Uint8Array> {
  const transport = httpsTransport({ caBundle, credential, timeoutMs: TIMEOUT_MS });
  try {
    for (const untilMs = performance.now() + TIMEOUT_MS; performance.now() < untilMs; await sleep(RETRY_MS)) {
      const { status, body } = await transport.get(target, CHECKPOINT);
      if (status === 200) return body;
    }
    throw new Error(`${target} gets no checkpoint from a quorum`);
  } finally {
    transport.close();
  }
}
