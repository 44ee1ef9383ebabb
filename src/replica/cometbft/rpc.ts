import { Agent, request, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';

/** CometBFT closes a connection that is idle for 10 s; this side closes it first. */
const idleMs = 4_000;

interface Answer {
  readonly result?: unknown;
  readonly error?: { readonly message: string; readonly data?: string };
}

/** JSON-RPC to this node's own CometBFT, over its Unix socket. Calls have no time limit: they fail when the process ends. */
export class CometRpc {
  readonly #socketPath: string;
  readonly #agent = new Agent({ keepAlive: true, timeout: idleMs });

  constructor(socketPath: string) {
    this.#socketPath = socketPath;
  }

  /** Heights are decimal strings. Throws if CometBFT does not answer, or answers with an error. */
  async call<T>(method: string, params: object = {}): Promise<T> {
    const answer = await this.#post({ jsonrpc: '2.0', id: 0, method, params });
    return resultOf(method, answer as Answer) as T;
  }

  async transactionsAt(height: number): Promise<Uint8Array[]> {
    const { block } = await this.call<{ block: { data: { txs: string[] } } }>('block', { height: String(height) });
    return block.data.txs.map((tx) => Buffer.from(tx, 'base64'));
  }

  async signedHeaderAt(height: number): Promise<unknown> {
    return (await this.call<{ signed_header: unknown }>('commit', { height: String(height) })).signed_header;
  }

  /**
   * Offers a transaction to CometBFT's mempool. CometBFT would keep its CheckTx in a buffer for 20 ms; `check_tx`, which changes nothing, flushes
   * that buffer.
   */
  async broadcast(tx: Uint8Array): Promise<void> {
    const params = { tx: Buffer.from(tx).toString('base64') };
    const calls = ['broadcast_tx_async', 'check_tx'].map((method, id) => ({ jsonrpc: '2.0', id, method, params }));
    for (const answer of (await this.#post(calls)) as Answer[]) resultOf('broadcast_tx_async', answer);
  }

  close(): void {
    this.#agent.destroy();
  }

  async #post(body: object): Promise<unknown> {
    const send = (): Promise<IncomingMessage> =>
      new Promise((resolve, reject) => {
        const sent = request({ socketPath: this.#socketPath, agent: this.#agent, method: 'POST' }, resolve);
        sent.on('error', (error) => (wasHungUp(error) ? resolve(send()) : reject(error)));
        sent.end(JSON.stringify(body));
      });
    return json(await send());
  }
}

/**
 * CometBFT hangs up when a request or its answer takes 10 s, as on a starved machine or during a slow commit. Every call can be repeated, and the
 * socket of a process that has ended refuses the connection.
 */
function wasHungUp({ code }: NodeJS.ErrnoException): boolean {
  return code === 'ECONNRESET' || code === 'EPIPE';
}

function resultOf(method: string, { result, error }: Answer): unknown {
  if (error !== undefined) throw new Error(`${method}: ${error.data ?? error.message}`);
  return result;
}
