import type { ChainReader } from '../../../../src/client/reader.ts';
import { mapConcurrently } from '../../../../src/review/chain/concurrency.ts';
import { ChainError, isChainError } from '../../../../src/errors/chain-error.ts';
import { isLive } from '../../../../src/governance/transitions.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import { winnerOver } from '../../../../src/review/context/race.ts';
import { say } from '../../../../src/text/sentence.ts';
import { tolerantReader } from '../chain/tolerant-reader.ts';
import { durationOption, withSession, type Session } from '../chain/session.ts';
import type { GlobalOptions } from '../output/options.ts';
import { printOutcome } from '../output/outcome.ts';
import { describeProposal, executionOf, type ProposalJson } from '../../../../src/review/proposal/proposal-json.ts';
import {
  loadProposal,
  proposalNumber,
  terminalStates,
  type LoadedProposal,
} from '../../../../src/review/proposal/proposal.ts';
import { openingText, pendingOpeningMs } from './window.ts';
import { poll } from '../terminal/poll.ts';
import { tell } from '../terminal/tell.ts';
import type { Terminal } from '../terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { nameAmong } from '../../../../src/client/sentences/naming.ts';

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

/** Waits for each in turn, with one timeout for all. Meanwhile standard error says whose votes are missing. */
export async function wait(terminal: Terminal, words: readonly string[], options: WaitOptions): Promise<void> {
  const ids = words.map((word) => Number(proposalNumber(word)));
  const wanted = options.for.replace(/^condition=/, '').toUpperCase();
  if (wanted !== 'OPEN' && wanted !== 'APPROVED' && !terminalStates.has(wanted))
    throw usageError(`--for=${options.for}: must be the state of a proposal, such as approved`);
  const timeoutMs = durationOption('--timeout', options.timeout, TIMEOUT_DEFAULT_MS);
  const deadline = terminal.nowMs() + timeoutMs;
  await withSession(terminal, options, async (session) => {
    const tryRead = tolerantReader(session);
    let shown: readonly string[] | undefined;
    for (const [i, id] of ids.entries()) {
      const what = `proposal/${id}`;
      const reached = await poll(terminal, POLL_EVERY_MS, async () => {
        // The later ones are read too, so that their voters need not wait for their turn to be named.
        const read = () => mapConcurrently(ids.slice(i), 1, (one) => progressOf(session.reader, one));
        // Silence is an error only at the beginning, when the address may be wrong, and at the end.
        const found = await (shown !== undefined && terminal.nowMs() < deadline ? tryRead(read) : read());
        if (found?.[0] === undefined) return undefined;
        shown ??= [];
        const { proposal, opensMs } = found[0];
        const state = stateOf(proposal);
        // A pipeline runs its tool next.
        if (proposal.stop !== undefined && wanted === 'APPROVED')
          throw new ChainError('CLI_WAIT_ENDED', { what, state: `stopped (${executionOf(proposal)})`, wanted });
        if (hasReached(wanted, proposal) && opensMs === undefined) return state;
        if (!isLive(proposal)) {
          const winner = await winnerOver(session.reader, proposal);
          if (winner !== undefined)
            tell(terminal, say`note: ${winner.text}; check that your change keeps that one, and propose it again`);
          throw new ChainError('CLI_WAIT_ENDED', { what, state, wanted });
        }
        const lines = found.flatMap(waitingLines);
        tell(terminal, ...lines.filter((line) => !shown?.includes(line)));
        shown = lines;
        if (terminal.nowMs() >= deadline)
          throw new ChainError('CLI_WAIT_TIMEOUT', {
            what,
            state: `it is ${state}${opensMs === undefined ? '' : `, and ${openingText(opensMs)}`}`,
            seconds: Math.round(timeoutMs / 1_000),
          });
        return undefined;
      });
      await printOutcome(terminal, options, what, 'condition met', { state: reached });
    }
  });
}

/** With --output, a script takes the standard output, so the log would not name the proposals that it is about to wait for. */
export async function tellAwaited({ terminal, reader }: Session, ids: readonly number[]): Promise<void> {
  // The proposals exist by now, so a node that has stopped answering must not fail the command.
  const found = await mapConcurrently(ids, 1, (id) =>
    progressOf(reader, id).then(waitingLines, (error: unknown) => {
      if (!isChainError(error)) throw error;
      return [`proposal/${id}: its votes cannot be read just now`];
    }),
  );
  tell(terminal, ...found.flat());
}

/** `opensMs` is set while an approval waits for its time window. */
type Progress = LoadedProposal & { readonly opensMs: number | undefined };

export async function progressOf(reader: ChainReader, id: number): Promise<Progress> {
  const loaded = await loadProposal(reader, id, false);
  return { ...loaded, opensMs: await pendingOpeningMs(reader, loaded.proposal) };
}

function waitingLines(loaded: Progress): readonly string[] {
  const { id, state } = loaded.proposal;
  if (loaded.opensMs !== undefined) return [`note: proposal/${id} is approved, and ${openingText(loaded.opensMs)}`];
  if (state !== 'OPEN') return [`proposal/${id} is ${stateOf(loaded.proposal)}`];
  return [...voteLines(describeProposal(loaded)), `voters: kubectl chain approve ${id}`];
}

/** For the author to pass on, while a passkey may still approve. */
export const votingLinkLines = ({ passkeys, electors }: ProposalJson): readonly string[] =>
  passkeys === undefined || passkeys.left <= 0
    ? []
    : passkeys.pages.map(({ org, url }) => `voters${electors.length > 1 ? ` of ${org}` : ''} with a passkey: ${url}`);

/** How the vote stands, for whoever waits for it. */
export function voteLines(proposal: ProposalJson): readonly string[] {
  const { id, state, progress, missing, comments, electors } = proposal;
  const count = `proposal/${id}: ${progress}`;
  if (state !== 'OPEN') return [count];
  return [
    count,
    ...votingLinkLines(proposal),
    ...(missing.claim ? [`the author: kubectl chain claim ${id}${missing.reason ? ' --reason TEXT' : ''}`] : []),
    ...comments.map(
      ({ org, member }, i) =>
        `comment ${i + 1}, by ${nameAmong(electors, `${org}/${member}`)}: kubectl chain show proposal/${id}`,
    ),
  ];
}
