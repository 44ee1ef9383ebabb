import type { ChainError } from '../../src/errors/chain-error.ts';
import type { AdmissionOutcome, Outage } from '../../src/ports/admission-ledger.ts';
import type { PutBody, RequestedChange } from './mutation-submitter.ts';
import type { TicketService } from './tickets.ts';

/** If this node cannot submit now, a request waits for this share of its remaining time, but not longer than this. */
const waitShare = 0.25;
const waitMaxMs = 2_000;

interface Deps {
  /** Null if this node may submit; otherwise the reason why it certainly cannot get a decision now. */
  readonly notReadyReason: () => ChainError | null;
  /** Resolves when the node is ready, or after this time. */
  readonly waitUntilReady: (limitMs: number) => Promise<void>;
  readonly tickets?: Pick<TicketService, 'isReady' | 'spend'>;
  readonly outage?: (user: string) => Outage;
  readonly putBody: PutBody;
  readonly now: () => number;
}

/** Answers a change that the chain cannot decide now: with a ticket if the user has one ready, otherwise as unavailable. */
export class QuorumCheck {
  readonly #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Undefined if the chain can decide. */
  async outcomeOf({ attestation, body, deadlineMs }: RequestedChange): Promise<AdmissionOutcome | undefined> {
    const { notReadyReason, waitUntilReady, tickets, outage, putBody, now } = this.#deps;
    // A node that was paused or just lost its peers reconnects within a second. If it refused the change at once, the node of the other webhook would
    // wait for this one's attestation until its deadline. With a ticket, nobody waits for a quorum: a busy object would change meanwhile.
    if (notReadyReason() !== null && tickets?.isReady(attestation.attributes.user) !== true)
      await waitUntilReady(Math.min(waitMaxMs, (deadlineMs - now()) * waitShare));
    const code = notReadyReason()?.code;
    if (code === undefined) return undefined;
    const keepBody = async (): Promise<void> => {
      await putBody({ attestation, body, command: undefined }, true);
    };
    const used = code === 'NO_QUORUM' ? await tickets?.spend(attestation, keepBody) : undefined;
    if (used !== undefined) return { kind: 'ticket', ...used };
    const known = code === 'NO_QUORUM' ? outage?.(attestation.attributes.user) : undefined;
    return { kind: 'unavailable', code, ...(known && { outage: known }) };
  }
}
