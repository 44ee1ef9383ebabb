import type { ChangeAttestation } from '../../src/types/change.ts';
import { timeLeftMs, type RequestedChange } from './mutation-submitter.ts';
import { RefusalBudget } from './refusals.ts';

/**
 * Each webhook's node has its own limits. If the node of another webhook has accepted a change, its attestation arrives here within this time. Then this
 * node accepts the change too, because the other one would otherwise time out.
 */
const otherHookWaitMs = 500;
/** The same under overload, when everything takes longer. */
const otherHookQueuedWaitMs = 1_500;

interface Deps {
  /** Resolves to true as soon as the node of another webhook has submitted its attestation of this change, and to false after this time. */
  readonly witnessed: (attestation: ChangeAttestation, limitMs: number) => Promise<boolean>;
  /** How long a change of this user would wait for its decision behind other changes of the same user; null if few of them wait. */
  readonly queuedMs: (user: string) => number | null;
  readonly now: () => number;
}

/** Limits what one user can put into the log and its queue, before any other node has the change. */
export class LoadShedder {
  readonly #deps: Deps;
  readonly #ownBudget = new RefusalBudget();
  /** For changes that only the node of another webhook had room for. */
  readonly #joinedBudget = new RefusalBudget();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Counts a new refusal for the user of the change. Returns the function that takes it back; null if the user is above the limit. */
  async chargeRefusal(attestation: ChangeAttestation): Promise<(() => void) | null> {
    const { witnessed, now } = this.#deps;
    const { user } = attestation.attributes;
    const charge = (budget: RefusalBudget): (() => void) | null =>
      budget.take(user, now()) ? () => budget.giveBack(user) : null;
    return (
      charge(this.#ownBudget) ?? ((await witnessed(attestation, otherHookWaitMs)) ? charge(this.#joinedBudget) : null)
    );
  }

  /** Whether the change would not be decided in time. Never true for a user with few waiting changes. */
  async wouldTimeOut(change: RequestedChange): Promise<boolean> {
    const { witnessed, queuedMs, now } = this.#deps;
    const { attestation } = change;
    const isTooLong = (queuedMs(attestation.attributes.user) ?? 0) > timeLeftMs(change, now());
    return isTooLong && !(await witnessed(attestation, otherHookQueuedWaitMs));
  }
}
