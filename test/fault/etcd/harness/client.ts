import { Client, credentials, Metadata, type ClientDuplexStream, type MethodDefinition } from '@grpc/grpc-js';
import { readFileSync } from 'node:fs';
import { METHODS, type WatchResponse } from '../../../../src/etcd/server/protocol.ts';
import type { Endpoint } from './endpoint.ts';

type Unary = Exclude<keyof typeof METHODS, 'Watch'>;
type ResponseOf<Name extends Unary> = ReturnType<(typeof METHODS)[Name]['responseDeserialize']>;

export const bytes = (text: string): Buffer => Buffer.from(text, 'latin1');

/** Sends requests as they are given, and adds nothing: no retry, no resumed watch. */
export class EtcdClient {
  readonly #client: Client;

  constructor({ url, caFile, certFile, keyFile }: Endpoint, hasCertificate = true) {
    const [key, certificate] = hasCertificate ? [readFileSync(keyFile), readFileSync(certFile)] : [];
    this.#client = new Client(new URL(url).host, credentials.createSsl(readFileSync(caFile), key, certificate), {
      'grpc.ssl_target_name_override': 'localhost',
      'grpc.enable_http_proxy': 0,
      'grpc.max_receive_message_length': -1,
      'grpc.use_local_subchannel_pool': 1,
      'grpc.max_reconnect_backoff_ms': 1_000,
    });
  }

  call<Name extends Unary>(name: Name, request: object): Promise<ResponseOf<Name>> {
    const { path, requestSerialize, responseDeserialize } = METHODS[name] as MethodDefinition<unknown, unknown>;
    return new Promise((resolve, reject) =>
      this.#client.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, (error, response) =>
        error ? reject(error) : resolve(response as ResponseOf<Name>),
      ),
    );
  }

  async put(key: string, value: string | Buffer, lease = 0): Promise<number> {
    return (await this.call('Put', { key: bytes(key), value: Buffer.from(value), lease })).header.revision;
  }

  /** Asks for a leader, as the API server does. */
  watch(...creations: readonly object[]): WatchClient {
    const { path, requestSerialize, responseDeserialize } = METHODS.Watch;
    const metadata = new Metadata();
    metadata.set('hasleader', 'true');
    const call = this.#client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, metadata);
    for (const createRequest of creations) call.write({ createRequest } as never);
    return new WatchClient(call as ClientDuplexStream<object, Required<WatchResponse>>);
  }

  [Symbol.dispose](): void {
    this.#client.close();
  }
}

/** Reads from the network only as fast as `next` is called. */
export class WatchClient {
  readonly #call: ClientDuplexStream<object, Required<WatchResponse>>;
  readonly #responses: AsyncIterator<Required<WatchResponse>>;

  constructor(call: ClientDuplexStream<object, Required<WatchResponse>>) {
    // `next` reports an error. That of our own cancellation has no reader.
    this.#call = call.on('error', () => {});
    this.#responses = call[Symbol.asyncIterator]();
  }

  send(request: object): void {
    this.#call.write(request);
  }

  async next(): Promise<Required<WatchResponse>> {
    const result = await this.#responses.next();
    if (result.done) throw new Error('the watch stream has ended');
    return result.value;
  }

  [Symbol.dispose](): void {
    this.#call.cancel();
  }
}
