import { once } from 'node:events';
import { Agent, request, type IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import type { Duplex } from 'node:stream';
import { connect, type TLSSocket } from 'node:tls';
import { BACKUP_PATHS, serverProofBytes } from '../client/backup-job.ts';
import { EndpointPool } from '../client/endpoint-pool.ts';
import { Heads } from '../client/heads.ts';
import { memoryLastSeen } from '../client/last-seen.ts';
import type { Answer, Transport } from '../client/transport.ts';
import { nativeBackend } from '../crypto/index.ts';
import { replicaId } from '../governance/replicas.ts';
import type { LoadedGenesis } from '../ledger/index.ts';

const ANSWER_TIMEOUT_MS = 15_000;
const ANSWER_BYTES_MAX = 4 * 1024 * 1024;
/** A node sends nothing while it copies its database. */
const SILENCE_MAX_MS = 1_800_000;
/** So the death of the node's machine is noticed long before that. */
const KEEP_ALIVE_MS = 10_000;

/** Never opens a second connection, because that could lead to somebody else. */
class OneConnection extends Agent {
  #socket: TLSSocket | undefined;

  constructor(socket: TLSSocket) {
    super({ keepAlive: true, keepAliveMsecs: KEEP_ALIVE_MS, maxSockets: 1 });
    this.#socket = socket;
  }

  override createConnection(_options: unknown, callback?: (error: Error | null, stream: Duplex) => void) {
    const socket = this.#socket;
    this.#socket = undefined;
    if (socket === undefined) callback?.(new Error('the node has closed the connection'), undefined as never);
    return socket;
  }
}

export async function bodyOf(response: IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > ANSWER_BYTES_MAX) throw new Error('the answer is too long');
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

/** Runs `use` on one TLS connection to the API, after its other end has proven that it has the mesh key that the chain names for `org`. */
export async function withProvenConnection<T>(
  url: URL,
  { genesis, org }: { readonly genesis: LoadedGenesis; readonly org: string },
  use: (post: (path: string, token: string) => Promise<IncomingMessage>) => Promise<T>,
): Promise<T> {
  const host = url.hostname.replace(/^\[|\]$/g, '');
  // The signature below takes the place of a certificate authority.
  const trust = { rejectUnauthorized: false, minVersion: 'TLSv1.3' } as const;
  const socket = connect({
    host,
    port: Number(url.port || 443),
    ...(isIP(host) === 0 && { servername: host }),
    ...trust,
  });
  const timer = setTimeout(() => socket.destroy(new Error('the node does not answer')), ANSWER_TIMEOUT_MS);
  const agent = new OneConnection(socket);
  const send = (method: string, path: string, headers = {}): Promise<IncomingMessage> =>
    new Promise((resolve, reject) => {
      const sent = request({ host, agent, method, path, headers }, resolve).on('error', reject);
      sent.setTimeout(SILENCE_MAX_MS, () => sent.destroy(new Error('the node has stopped responding'))).end();
    });
  const get = async (path: string): Promise<Answer> => {
    const response = await send('GET', path);
    return { status: response.statusCode ?? 0, body: await bodyOf(response) };
  };
  try {
    await once(socket, 'secureConnect');
    const signed = serverProofBytes(genesis.hash, socket.getPeerCertificate().fingerprint256);
    const { status, body } = await get(BACKUP_PATHS.server);
    if (status !== 200) throw new Error(`it offers no backups to a Job (HTTP ${status})`);
    const { signature } = JSON.parse(Buffer.from(body).toString()) as { signature: string };
    const validators = await newestValidators(url, genesis, get);
    const key = validators.find(({ id }) => id === replicaId(org, 0))?.tlsKey;
    if (key === undefined || !nativeBackend.verifyEd25519(key, signed, Buffer.from(signature, 'base64')))
      throw new Error(`it has not proven that it is the node of ${org}`);
    clearTimeout(timer);
    return await use((path, token) => send('POST', path, { authorization: `Bearer ${token}`, 'content-length': 0 }));
  } finally {
    clearTimeout(timer);
    socket.destroy();
  }
}

/** Each set is proven by the one before it, so the connection need not be trusted for this. */
async function newestValidators(url: URL, genesis: LoadedGenesis, get: (path: string) => Promise<Answer>) {
  const unused = (): Promise<never> => Promise.reject(new Error('only public data is read here'));
  const transport: Transport = { get: (_endpoint, path) => get(path), post: unused, certificate: unused, close() {} };
  const trust = { genesisHash: genesis.hash, genesisBytes: genesis.bytes, lastSeen: memoryLastSeen(), nowMs: Date.now };
  // A `ChainReader` would first ask for the newest block, which the node shows only to a key of the chain.
  const heads = new Heads(trust, new EndpointPool([url.origin], transport));
  return (await heads.validatorSets()).at(-1)?.validators ?? [];
}
