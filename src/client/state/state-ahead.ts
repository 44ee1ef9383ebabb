import { isChainError } from '../../errors/chain-error.ts';
import { orUndefined } from '../../errors/or-undefined.ts';
import type { EndpointPool } from '../endpoint-pool.ts';
import type { Heads } from '../heads.ts';
import { statePath, stateValues, type StateValues } from '../state-values.ts';
import type { Answer } from '../transport.ts';

/** State that is requested beside another request, before it is known how new it must be. Without keys, it makes no request. */
export class StateAhead {
  readonly #pool: EndpointPool;
  readonly #heads: Heads;
  readonly #keys: readonly string[];
  readonly #answers = new Map<string, Promise<Answer>>();

  constructor(pool: EndpointPool, heads: Heads, keys: readonly string[]) {
    this.#pool = pool;
    this.#heads = heads;
    this.#keys = keys;
  }

  ask(endpoint: string): void {
    if (this.#keys.length === 0) return;
    const answer = this.#pool.get(endpoint, statePath(this.#keys));
    // Another node may answer first, and then nobody reads this.
    answer.catch(() => undefined);
    this.#answers.set(endpoint, answer);
    this.#heads.askAhead(endpoint);
  }

  /**
   * The verified state of this node, at a head whose log has at least this size. Undefined if the node has none, or an invalid one: the ordinary read
   * then finds out why. Throws CLIENT_UNREACHABLE.
   */
  async from(endpoint: string, logSizeMin: number): Promise<StateValues | undefined> {
    const asked = this.#answers.get(endpoint);
    if (asked === undefined) return undefined;
    const read = async (answer: Promise<Answer>): Promise<StateValues | undefined> => {
      try {
        const state = await stateValues(this.#heads, this.#keys, await answer, endpoint);
        return state.head.state.logSize >= logSizeMin ? state : undefined;
      } catch (error) {
        if (!isChainError(error) || error.code === 'CLIENT_UNREACHABLE') throw error;
        return undefined;
      }
    };
    // The node may have made a block between the two answers, or closed only one of the connections.
    return (await read(asked).catch(orUndefined)) ?? read(this.#pool.get(endpoint, statePath(this.#keys)));
  }
}
