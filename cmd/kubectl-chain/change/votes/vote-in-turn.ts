import { peopleFirst } from '../../../../src/governance/progress/attention.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import type { BallotChoice } from '../../../../src/modules/proposals/types.ts';
import { type Signing, identityOf, signerName, signerOf, type Identity } from '../../core/chain/identity.ts';
import { isUpgrade, oldRulesOf, refuseOldRules } from '../../core/chain/old-rules.ts';
import { withSession, type Session } from '../../core/chain/session.ts';
import { loadProposals, proposalIds } from '../../../../src/review/proposal/proposal.ts';
import { exitCode } from '../../core/terminal/exit-code.ts';
import { exitCodeOf, reportFailure } from '../../core/terminal/failure.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { checkedComment, sendComment } from './comment.ts';
import { castBallots, review, showReviews, type Reviewed, type VoteOptions } from './vote.ts';
import { approvesAsAuthor, awaitsReason, missingReason } from './give-reason.ts';
import { checkCodes } from './invitation-code.ts';
import { matchingReason } from '../../core/proposals/required-reason.ts';
import { plainly, tell, warn } from '../../core/terminal/tell.ts';
import { awaitsSigner, roleRefusal, signerBeforePassphrase, tellWhoVotes } from '../../core/proposals/who-votes.ts';

type Action = BallotChoice | 'comment' | 'skip' | 'quit';

/** With the key that chooses each. */
const ACTIONS: Readonly<Record<Action, string>> = {
  approve: 'a', reject: 'r', abstain: 'b', comment: 'c', skip: 's', quit: 'q',
}; // prettier-ignore

/** `vote` without a number: shows each proposal that waits for this member, oldest first, and asks what to do. Returns the exit code. */
export async function voteInTurn(terminal: Terminal, options: VoteOptions): Promise<number> {
  // Nobody may approve by one flag whatever happens to be open.
  if ([options.approve, options.reject, options.abstain, options.yes].includes(true) || options.code !== undefined)
    throw usageError(
      'name the proposals, as in `kubectl chain approve 7`, or run `kubectl chain vote` alone to be asked about each',
    );
  return withSession(terminal, options, async (session) => {
    const signer = (await signerBeforePassphrase(session, options)) ?? (await identityOf(session, options));
    const refusal = roleRefusal(signer, 'member');
    if (refusal !== undefined) throw refusal;
    const who = plainly(terminal, signerName(signer));
    let left = await stillWaiting(session, signer, (await proposalIds(session.reader)).live);
    if (left.length === 0) {
      await refuseOldRules(session.reader);
      tell(terminal, `No proposal is waiting for the vote of ${who}`);
      await tellWhoVotes(session, signer);
      return exitCode.ok;
    }
    if (!terminal.isInteractive && options.dryRun !== true)
      throw usageError(
        `without a terminal, you must specify the proposals and your vote. These are waiting for ${who}: ${left.flat().join(' ')}`,
      );
    const identity = await identityOf(session, options);
    let code: number = exitCode.ok;
    for (let [ids] = left; ids !== undefined; [ids] = left) {
      tell(terminal, '', `== ${left.length} left for ${who}`);
      try {
        if ((await decide(session, identity, ids, options)) === 'quit') break;
      } catch (error) {
        // One proposal that has ended meanwhile, or cannot be read, must not block those behind it.
        if (!isChainError(error) || exitCodeOf(error) !== exitCode.refused) throw error;
        code = reportFailure(terminal, error, []);
      }
      // Others vote while this member reads.
      left = await stillWaiting(session, identity, left.slice(1).flat());
    }
    return code;
  });
}

/** The proposals of one release are one entry, because they are decided together. On an old chain, only an upgrade can be voted on. */
async function stillWaiting(
  { reader }: Session,
  signer: Signing,
  ids: readonly number[],
): Promise<readonly (readonly number[])[]> {
  const isOld = (await oldRulesOf(reader)) !== undefined;
  const waiting = (await loadProposals(reader, ids, false))
    .filter((loaded) => awaitsSigner(loaded, signer))
    .toSorted(peopleFirst)
    .map(({ proposal }) => proposal)
    .filter(({ config }) => !isOld || isUpgrade(config));
  const releases = Map.groupBy(waiting, ({ id, release }) => release?.proposals[0] ?? id);
  return [...releases.values()].map((parts) => parts.map(({ id }) => id));
}

async function decide(
  session: Session,
  identity: Identity,
  ids: readonly number[],
  options: VoteOptions,
): Promise<Action> {
  const { terminal } = session;
  const reviewed: Reviewed[] = [];
  // An approval is offered only if nothing is in its way, so the review itself must not fail on an obstacle.
  for (const id of ids) reviewed.push(await review(session, identity, id, 'abstain', options.full === true));
  const lacking = reviewed.map(({ proposal }) => proposal).find(awaitsReason);
  const needsAuthor = lacking !== undefined && !approvesAsAuthor(lacking, signerOf(identity));
  await showReviews(terminal, reviewed, options);
  if (needsAuthor) warn(terminal, `${missingReason(lacking).message}, which its author must give`);
  if (options.dryRun === true) return 'skip';
  const isApprovable = !needsAuthor && reviewed.every((one) => one.review.obstacle === null);
  const offered = (Object.keys(ACTIONS) as Action[]).filter((one) => one !== 'approve' || isApprovable);
  const names = ids.map((id) => `proposal/${id}`).join(', ');
  for (;;) {
    const action = await askAction(terminal, names, offered);
    if (action === 'skip' || action === 'quit') return action;
    if (action === 'comment') {
      const text = await terminal.ask('Comment (empty for none): ', false);
      if (text.trim() !== '') await sendComment(session, identity, ids[0] ?? 0, checkedComment(text), options);
      continue;
    }
    if (action === 'approve') await checkCodes(terminal, reviewed, options);
    const reason =
      action === 'approve' && lacking !== undefined
        ? await matchingReason(terminal, lacking.requirements, options)
        : (options.reason ?? (action === 'reject' ? await terminal.ask('Reason, for the author: ', false) : ''));
    await castBallots(session, identity, reviewed, action, { ...options, reason: reason.trim() });
    return action;
  }
}

/** An empty answer skips, so the end of the input signs nothing. */
async function askAction(terminal: Terminal, names: string, offered: readonly Action[]): Promise<Action> {
  const question = `${names}: ${offered.map((one) => one.replace(ACTIONS[one], '[$&]')).join(', ')}? `;
  for (;;) {
    const reply = (await terminal.ask(question, false)).trim().toLowerCase() || 'skip';
    const action = offered.find((one) => one === reply || ACTIONS[one] === reply);
    if (action !== undefined) return action;
  }
}
