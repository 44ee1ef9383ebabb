import { ChainError } from '../../../../../src/errors/chain-error.ts';
import type { Proposal } from '../../../../../src/modules/proposals/types.ts';
import type { Terms } from '../../../../../src/types/grant.ts';
import { mapConcurrently } from '../../../../../src/review/chain/concurrency.ts';
import { tolerantReader } from '../../../core/chain/tolerant-reader.ts';
import { clusterNameOf, type Session } from '../../../core/chain/session.ts';
import { KubeApi } from '../../../core/cluster/kube-api.ts';
import { describeProposal, type ProposalJson } from '../../../../../src/review/proposal/proposal-json.ts';
import { loadProposals } from '../../../../../src/review/proposal/proposal.ts';
import { notAppliedError } from '../../../../../src/review/context/race.ts';
import { progressOf, voteLines } from '../../../core/proposals/wait.ts';
import { checkApplier, openingText } from '../../../core/proposals/window.ts';
import { poll } from '../../../core/terminal/poll.ts';
import { tell } from '../../../core/terminal/tell.ts';

const POLL_MS = 1_000;
const RESUMABLE_NOTE = 'note: you can stop waiting at any time; run the same command again to continue\n';
const KEEP_RUNNING_NOTE =
  'note: keep this command running; a new run would generate different chart values and need new votes\n';

/** Nobody should wait for an approval that serves another user. Throws CLI_OTHER_APPLIER. */
export async function checkAppliers(
  targets: readonly { readonly session: Session }[],
  ids: readonly number[],
): Promise<void> {
  if (ids.length === 0) return;
  for (const { session } of targets)
    for (const { proposal } of await loadProposals(session.reader, ids, false))
      if (proposal.grants?.applier !== undefined && proposal.cluster === (await clusterNameOf(session)))
        await checkApplier(new KubeApi(session.terminal, session.options), proposal.grants);
}

/** Prints each step of the votes until all are approved, and their windows open. Throws CLI_NOT_APPLIED as soon as one cannot be, and CLI_WAIT_TIMEOUT. */
export async function awaitApproval(
  session: Session,
  ids: readonly number[],
  timeoutMs: number,
  asked: Terms = {},
  isResumable = true,
  optional: readonly number[] = [],
): Promise<readonly Proposal[]> {
  const { terminal, reader } = session;
  if (ids.length === 0) return awaitWindow(session, asked, timeoutMs).then(() => []);
  const tryRead = tolerantReader(session);
  let before: readonly Proposal[] = [];
  let shown: readonly string[] = [];
  return poll(terminal, POLL_MS, async ({ elapsedMs }) => {
    const isLast = elapsedMs() >= timeoutMs;
    const read = () => mapConcurrently(ids, 1, (id) => progressOf(reader, id));
    const loaded = await (isLast ? read() : tryRead(read));
    if (loaded === undefined) return undefined;
    const described = loaded.map(describeProposal);
    const early = loaded.flatMap(({ proposal: { id }, opensMs }) =>
      opensMs === undefined ? [] : [{ id, progress: openingText(opensMs) }],
    );
    const open = described.flatMap(({ id, state }) => (state === 'OPEN' ? [id] : []));
    const lines = [
      ...described.flatMap(voteLines),
      ...(open.length > 0 ? [`voters: kubectl chain approve ${[...open, ...optional].join(' ')}`] : []),
      ...early.map(({ id, progress }) => `proposal/${id}: ${progress}`),
    ];
    for (const line of lines) if (!shown.includes(line)) tell(terminal, line);
    const proposals = loaded.map(({ proposal }) => proposal);
    for (const [i, proposal] of proposals.entries()) await checkAlive(session, proposal, before[i] ?? proposal);
    const awaited = described.find(isAwaited) ?? early[0];
    if (awaited === undefined) return proposals.filter(({ kind }) => kind === 'change');
    if (shown.length === 0) terminal.stderr(isResumable ? RESUMABLE_NOTE : KEEP_RUNNING_NOTE);
    if (isLast)
      throw new ChainError('CLI_WAIT_TIMEOUT', {
        what: `proposal/${awaited.id}`,
        state: awaited.progress,
        seconds: Math.round(timeoutMs / 1_000),
      });
    [before, shown] = [proposals, lines];
    return undefined;
  });
}

/** For changes that need no vote: only this machine's clock holds them to the window. */
async function awaitWindow(
  { terminal }: Session,
  { notBeforeMs = 0, notAfterMs = Infinity }: Terms,
  timeoutMs: number,
): Promise<void> {
  await poll(terminal, POLL_MS, async ({ attempt, elapsedMs }) => {
    if (terminal.nowMs() >= notBeforeMs) return true;
    const state = openingText(notBeforeMs);
    if (elapsedMs() >= timeoutMs)
      throw new ChainError('CLI_WAIT_TIMEOUT', { what: 'the change', state, seconds: Math.round(timeoutMs / 1_000) });
    if (attempt === 1) terminal.stderr(`note: the change waits until ${state}\n`);
    return undefined;
  });
  if (terminal.nowMs() > notAfterMs) throw new ChainError('CLI_NOT_APPLIED', { reason: 'the window has ended' });
}

/** An exemption must be in force before the hook that needs it runs. */
const isAwaited = ({ type, state }: ProposalJson): boolean =>
  state === 'OPEN' || (type === 'configuration' && state === 'APPROVED');

async function checkAlive({ reader }: Session, proposal: Proposal, before: Proposal): Promise<void> {
  if (proposal.kind === 'configuration') {
    if (['OPEN', 'APPROVED', 'EXECUTED'].includes(proposal.state)) return;
    throw new ChainError('CLI_NOT_APPLIED', {
      reason: `the exemption in proposal/${proposal.id} is ${proposal.state}; to release without it, leave out --exempt`,
    });
  }
  if (proposal.state !== 'OPEN' && proposal.state !== 'APPROVED') throw await notAppliedError(reader, proposal);
  // The vote goes on for its other changes, but the files could be applied only in part.
  if (proposal.state === 'OPEN' && proposal.overtaken?.length !== before.overtaken?.length)
    throw await notAppliedError(reader, { ...proposal, endCode: 'GOVERNANCE_OBJECT_CHANGED' });
}
