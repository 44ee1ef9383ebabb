import type { CoreV1Api, V1Secret } from '@kubernetes/client-node';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { coreV1, failureReason, isNotFound, type Transport } from '../../../../src/kube/client-node.ts';

/** One Secret. Throws BROKER_SECRET. */
export class SecretApi {
  readonly #api: CoreV1Api;
  readonly #place: { readonly namespace: string; readonly name: string };

  constructor(transport: Transport, namespace: string, name: string) {
    this.#api = coreV1(transport);
    this.#place = { namespace, name };
  }

  read(): Promise<V1Secret | undefined> {
    return this.#api
      .readNamespacedSecret(this.#place)
      .catch((error: unknown) => (isNotFound(error) ? undefined : this.#fail(error)));
  }

  /** Replaces the version in its metadata, or creates it if there is none. */
  async write(body: V1Secret): Promise<void> {
    const written =
      body.metadata?.resourceVersion === undefined
        ? this.#api.createNamespacedSecret({ namespace: this.#place.namespace, body })
        : this.#api.replaceNamespacedSecret({ ...this.#place, body });
    await written.catch((error: unknown) => this.#fail(error));
  }

  /** Only this one, not a later Secret of the same name. */
  async delete({ metadata }: V1Secret): Promise<void> {
    const body = { preconditions: { uid: metadata?.uid ?? '' } };
    await this.#api.deleteNamespacedSecret({ ...this.#place, body }).catch((error: unknown) => this.#fail(error));
  }

  #fail(error: unknown): never {
    const { namespace, name } = this.#place;
    throw new ChainError('BROKER_SECRET', { secret: `${namespace}/${name}`, problem: failureReason(error) });
  }
}
