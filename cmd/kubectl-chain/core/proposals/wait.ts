import { ChainError } from '../../../../src/errors/chain-error.ts';
import { isLive } from '../../../../src/governance/transitions.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import { tolerantReader } from '../chain/tolerant-reader.ts';
import { durationOption, withSession } from '../chain/session.ts';
import type { GlobalOptions } from '../output/options.ts';
import { printOutcome } from '../output/outcome.ts';
import { executionOf } from '../../../../src/review/proposal/proposal-json.ts';
import { loadProposal, proposalNumber, terminalStates } from '../../../../src/review/proposal/proposal.ts';
import { openingText, pendingOpeningMs } from './window.ts';
import { poll } from '../terminal/poll.ts';
import type { Terminal } from '../terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';

export interface WaitOptions extends GlobalOptions {
  readonly for: string;
  readonly timeout?: string;
  readonly output?: string;
}

const POLL_EVERY_MS = 500;
const TIMEOUT_DEFAULT_MS = 30_000;

/** The progress of an approval that ended, for example `LAPSED` or `EXECUTED 2, LAPSED 1`; otherwise the state of the proposal. */
function stateOf(proposal: Proposal): string {
  return isEndedApproval(proposal) ? executionOf(proposal) : proposal.state;
}

const isEndedApproval = (proposal: Proposal): boolean =>
  proposal.state === 'APPROVED' && proposal.kind === 'change' && !isLive(proposal);

/** An approved proposal counts as executed when all its changes are, and as expired when its unused approvals are. One that ended was approved in time if all its changes used their approvals. */
function hasReached(wanted: string, proposal: Proposal): boolean {
  const state = stateOf(proposal);
  if (state === wanted) return true;
  if (wanted === 'APPROVED' && proposal.kind === 'configuration') return state === 'EXECUTED';
  if (wanted === 'APPROVED')
    return isEndedApproval(proposal) && proposal.executed + proposal.uncertain === proposal.changeCount;
  return wanted === 'EXPIRED' && isEndedApproval(proposal) && state.includes('LAPSED');
}

/** Waits for each in turn, with one timeout for all. */
export async function wait(terminal: Terminal, words: readonly string[], options: WaitOptions): Promise<void> {
  const ids = words.map((word) => Number(proposalNumber(word)));
  const wanted = options.for.replace(/^condition=/, '').toUpperCase();
  if (wanted !== 'OPEN' && wanted !== 'APPROVED' && !terminalStates.has(wanted))
    throw usageError(`--for=${options.for}: must be the state of a proposal, such as approved`);
  const timeoutMs = durationOption('--timeout', options.timeout, TIMEOUT_DEFAULT_MS);
  const deadline = terminal.nowMs() + timeoutMs;
  await withSession(terminal, options, async (session) => {
    const tryRead = tolerantReader(session);
    let isAnswered = false;
    for (const id of ids) {
      const what = `proposal/${id}`;
      let isNoted = false;
      const reached = await poll(terminal, POLL_EVERY_MS, async () => {
        const read = async () => {
          const { proposal } = await loadProposal(session.reader, id, false);
          return { proposal, opensMs: await pendingOpeningMs(session.reader, proposal) };
        };
        // Silence is an error only at the beginning, when the address may be wrong, and at the end.
        const found = await (isAnswered && terminal.nowMs() < deadline ? tryRead(read) : read());
        if (found === undefined) return undefined;
        isAnswered = true;
        const { proposal, opensMs } = found;
        const state = stateOf(proposal);
        // A pipeline runs its tool next.
        if (proposal.stop !== undefined && wanted === 'APPROVED')
          throw new ChainError('CLI_WAIT_ENDED', { what, state: `stopped (${executionOf(proposal)})`, wanted });
        if (hasReached(wanted, proposal) && opensMs === undefined) return state;
        if (!isLive(proposal)) throw new ChainError('CLI_WAIT_ENDED', { what, state, wanted });
        if (terminal.nowMs() >= deadline)
          throw new ChainError('CLI_WAIT_TIMEOUT', {
            what,
            state: `it is ${state}${opensMs === undefined ? '' : `, and ${openingText(opensMs)}`}`,
            seconds: Math.round(timeoutMs / 1_000),
          });
        if (opensMs !== undefined && !isNoted)
          terminal.stderr(`note: ${what} is approved, and ${openingText(opensMs)}\n`);
        isNoted = opensMs !== undefined;
        return undefined;
      });
      await printOutcome(terminal, options, what, 'condition met', { state: reached });
    }
  });
}
