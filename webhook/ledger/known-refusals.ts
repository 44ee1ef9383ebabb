import type { AdmissionOutcome } from '../../src/ports/admission-ledger.ts';
import type { LedgerReader } from '../../src/ports/ledger-reader.ts';
import type { Hash } from '../../src/types/brand.ts';
import type { PutBody, ReviewedChange } from './mutation-submitter.ts';
import { brakedOutcome } from './outcome.ts';

/** A height takes some ten milliseconds. A chain that has stopped must not delay a refusal. */
const settleMs = 500;

interface Deps {
  readonly reader: Pick<
    LedgerReader,
    'refusedOpenProposal' | 'brakeOn' | 'countsOf' | 'approvedFor' | 'previousProposal'
  >;
  /** Resolves when this node has decided the current height, or after this time. */
  readonly settled: (limitMs: number) => Promise<void>;
  /** True while other nodes have decided blocks that this node does not have yet. */
  readonly isBehind: () => boolean;
  readonly putBody: PutBody;
  readonly hasCommand: (body: Hash) => boolean;
  /** Counts another refusal for this open proposal. */
  readonly refusedAgain: (proposal: number) => void;
}

/**
 * Refuses from committed state, without a transaction, a change that has an open proposal, was rejected, or is stopped by a brake. A controller may retry a refused
 * write without end, and must not fill the log.
 */
export class KnownRefusals {
  readonly #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Undefined if the chain must decide. */
  async outcomeOf({ attestation, body, command }: ReviewedChange): Promise<AdmissionOutcome | undefined> {
    const { reader, settled, isBehind, putBody, hasCommand, refusedAgain } = this.#deps;
    if (reader.refusedOpenProposal(attestation) === null && reader.brakeOn(attestation) === null) return undefined;
    // The current block may contain the vote that approves the change, and the voter may know that already.
    await settled(settleMs);
    // The votes may be in the missing blocks.
    if (isBehind()) return undefined;
    const brake = reader.brakeOn(attestation);
    if (brake !== null) return brakedOutcome(brake, null, null);
    const open = reader.refusedOpenProposal(attestation);
    if (open === null) return undefined;

    refusedAgain(open.proposal.id);
    // The command line of the first request may be on nodes that are gone, or that did not keep it.
    if (command !== undefined && !hasCommand(attestation.bodyHash)) await putBody(attestation.bodyHash, body, command);
    const counts = reader.countsOf(open.proposal);
    const otherApproved = reader.approvedFor(attestation.attributes);
    const previous = reader.previousProposal(open.proposal);
    return { kind: 'refused', ...open, counts, otherApproved, previous, leaseMs: null, height: null, leaf: null };
  }
}
