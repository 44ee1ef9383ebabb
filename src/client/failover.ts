import { isChainError } from '../errors/chain-error.ts';

/** The pauses before further attempts. Kubernetes needs a few seconds to take a dead pod out of its Service. */
const PAUSES_MS = [50, 200, 500, 1_000, 2_000, 2_000];
/** No attempt begins later than this after the first failure, because each one at a silent machine costs a whole timeout. */
const PATIENCE_MS = 20_000;
/** For a refusal that may well be the answer of every replica. */
const FEW_RETRIES = 3;

interface Treatment {
  readonly retries: number;
  /** The replica may only be a block behind, so it gets a second chance before the connection is given up. */
  readonly mayCatchUp: boolean;
}

const GONE: Treatment = { retries: PAUSES_MS.length, mayCatchUp: false };
const LAGGING: Treatment = { retries: FEW_RETRIES, mayCatchUp: true };

/** By the code of the client's error, or of the node's refusal. */
const TREATMENTS = new Map<string, Treatment>([
  ['CLIENT_UNREACHABLE', GONE],
  ['CLIENT_OUTCOME_UNKNOWN', GONE],
  ['NODE_NOT_READY', GONE],
  ['STATE_DIVERGENCE', GONE],
  ['HISTORY_NOT_HERE', GONE],
  ['CLIENT_BEHIND', { ...GONE, mayCatchUp: true }],
  // The replica may be the only one that is cut off.
  ['NO_QUORUM', { ...GONE, retries: FEW_RETRIES }],
  // It does not have a leaf or a tree size yet that another replica has shown.
  ['API_NOT_FOUND', LAGGING],
  ['API_BAD_PARAMETER', LAGGING],
  // While a certificate is renewed, a request may be signed for that of another replica.
  ['API_UNAUTHORIZED', LAGGING],
  // It may not know a new member yet.
  ['API_CREDENTIAL', LAGGING],
]);

function treatmentOf(error: unknown): Treatment | undefined {
  if (!isChainError(error)) return undefined;
  return TREATMENTS.get(isChainError(error, 'CLIENT_REFUSED') ? error.payload.code : error.code);
}

/**
 * The replicas of a company share one address, so a client cannot choose among them. If one fails, the client connects again and repeats the whole
 * step. Without replicas nothing is repeated, so a command does not wait for a single node that is down.
 */
export class Failover {
  hasReplicas = false;
  readonly #reconnect: () => boolean;
  /** Steps that fail together cause only one new connection. */
  #connection = 0;
  /** No replica could be reached, and none has answered since. Further steps of the command do not wait again. */
  #isDown = false;

  /** `reconnect` returns false if another replica would not help. */
  constructor(reconnect: () => boolean) {
    this.#reconnect = reconnect;
  }

  async run<T>(step: () => Promise<T>): Promise<T> {
    let untilMs: number | undefined;
    for (let retries = 0; ; retries += 1) {
      const connection = this.#connection;
      try {
        const value = await step();
        this.#isDown = false;
        return value;
      } catch (error) {
        const treatment = this.hasReplicas ? treatmentOf(error) : undefined;
        if (treatment === undefined) throw error;
        const isUnreachable = isChainError(error, 'CLIENT_UNREACHABLE');
        untilMs ??= performance.now() + PATIENCE_MS;
        const isLast = retries >= treatment.retries || performance.now() > untilMs || (isUnreachable && this.#isDown);
        // Also after the last attempt at a replica that is gone: a command that waits must not come back to it.
        const leaves = isLast ? isUnreachable : !treatment.mayCatchUp || retries > 0;
        const isHopeless = leaves && !this.#leave(connection);
        if (isLast || isHopeless) {
          this.#isDown = isUnreachable;
          throw error;
        }
        await new Promise((resolve) => setTimeout(resolve, PAUSES_MS[retries]));
      }
    }
  }

  #leave(connection: number): boolean {
    if (connection !== this.#connection) return true;
    this.#connection += 1;
    return this.#reconnect();
  }
}
