import { timeOf } from '../../../../src/client/time-text.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { proposalsToSign, signAsAuthor } from '../../change/changes/author-apply/own-vote.ts';
import { showReviews } from '../../change/votes/vote.ts';
import { signerName, type Identity } from '../../core/chain/identity.ts';
import { durationOption, type Session } from '../../core/chain/session.ts';
import { tolerantReader } from '../../core/chain/tolerant-reader.ts';
import { liveProposalWith } from '../../../../src/review/configuration/live-proposals.ts';
import { submitConfig, type ConfigOptions } from '../../core/config/propose-config.ts';
import { followVotes } from '../../core/installed-gate/follow-votes.ts';
import { describeProposal } from '../../../../src/review/proposal/proposal-json.ts';
import { loadProposal } from '../../../../src/review/proposal/proposal.ts';
import { notAppliedError } from '../../../../src/review/context/race.ts';
import { confirm } from '../../core/terminal/confirm.ts';
import { poll } from '../../core/terminal/poll.ts';
import { tell } from '../../core/terminal/tell.ts';

const POLL_INTERVAL_MS = 1_000;

export interface ApplyOptions extends ConfigOptions {
  readonly timeout?: string;
}

/** Proposes, votes, waits for the others, and lets the gate follow. A repetition continues with the same proposal. */
export async function applyConfig(
  session: Session,
  identity: Identity,
  config: readonly ConfigChange[],
  options: ApplyOptions,
): Promise<void> {
  const timeoutMs = durationOption('--timeout', options.timeout, Infinity);
  await awaitExecution(session, await proposeAndVote(session, identity, config, options), timeoutMs);
  await followVotes(session);
}

async function proposeAndVote(
  session: Session,
  identity: Identity,
  config: readonly ConfigChange[],
  options: ConfigOptions,
): Promise<number> {
  const asked = { ...options, offersVote: false, voteClause: ', and add your vote' } as const;
  const earlier = await liveProposalWith(session.reader, config);
  const id = earlier?.id ?? ((await submitConfig(session, identity, config, asked)) as number);
  const holder = { id, isNew: earlier === undefined, changes: earlier?.changeCount ?? 0 };
  const { toSign, unseen } = await proposalsToSign(session, identity, [holder], options.full === true);
  if (unseen.length > 0) {
    await showReviews(session.terminal, unseen, options);
    await confirm(session.terminal, options, `approve proposal/${id} as ${signerName(identity)}`);
  }
  for (const terms of toSign) await signAsAuthor(session, identity, terms);
  return id;
}

/** Throws CLI_NOT_APPLIED, CLI_WAIT_TIMEOUT. */
async function awaitExecution(session: Session, id: number, timeoutMs: number): Promise<void> {
  const { terminal, reader } = session;
  const tryRead = tolerantReader(session);
  let shown = '';
  await poll(terminal, POLL_INTERVAL_MS, async ({ elapsedMs }) => {
    const isLast = elapsedMs() >= timeoutMs;
    const read = () => loadProposal(reader, id, false);
    const loaded = await (isLast ? read() : tryRead(read));
    if (loaded === undefined) return undefined;
    const { state, deadlineExecutionMs } = loaded.proposal;
    if (state === 'EXECUTED') return true;
    if (state !== 'OPEN' && state !== 'APPROVED') throw await notAppliedError(reader, loaded.proposal);
    const progress =
      state === 'OPEN'
        ? describeProposal(loaded).progress
        : `approved; takes effect at ${timeOf(deadlineExecutionMs ?? 0)}`;
    if (progress !== shown) tell(terminal, `proposal/${id}: ${progress}`);
    if (isLast)
      throw new ChainError('CLI_WAIT_TIMEOUT', {
        what: `proposal/${id}`,
        state: progress,
        seconds: Math.round(timeoutMs / 1_000),
      });
    if (shown === '' && state === 'OPEN') terminal.stderr(`voters: kubectl chain approve ${id}\n`);
    if (shown === '')
      terminal.stderr('note: you can stop waiting at any time; run the same command again to continue\n');
    shown = progress;
    return undefined;
  });
  terminal.stdout(`proposal/${id} executed\n`);
}
