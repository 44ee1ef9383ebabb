import { ChainError } from '../../../../src/errors/chain-error.ts';
import { idOf } from '../../../../src/governance/teams/roster.ts';
import type { Identity } from '../chain/identity.ts';
import type { Session } from '../chain/session.ts';
import type { SigningOptions } from '../output/options.ts';
import { confirm, isConfirmed } from '../terminal/confirm.ts';
import type { Terminal } from '../terminal/terminal.ts';
import { ballotOf, castBallot, isTooLate } from './ballot.ts';
import { describeProposal } from '../../../../src/review/proposal/proposal-json.ts';
import { checkedTerms, loadProposal } from '../../../../src/review/proposal/proposal.ts';
import { plainly, tell } from '../terminal/tell.ts';
import { votingLinkLines } from './wait.ts';

/** `later`: the vote was not offered, so the author is asked only if the opened proposal waits for it after all. */
type AuthorVote = 'yes' | 'no' | 'later';

/** Asks once whether to propose, and to vote too if `mayCount`. --yes never implies a vote. Throws as `confirm` does. */
export async function confirmWithVote(
  terminal: Terminal,
  options: SigningOptions,
  { member }: Identity,
  what: string,
  mayCount: boolean,
): Promise<AuthorVote> {
  if (options.yes === true || !terminal.isInteractive || !member.roles.includes('member')) {
    await confirm(terminal, options, what);
    return 'no';
  }
  if (!mayCount) {
    await confirm(terminal, options, what);
    return 'later';
  }
  const reply = await terminal.ask(
    `${plainly(terminal, what)}, and add your vote if it counts? (p: only propose) [y/N] `,
    false,
  );
  if (!/^(y|yes|p)$/i.test(reply.trim())) throw new ChainError('CLI_DECLINED', { what });
  return /^y/i.test(reply.trim()) ? 'yes' : 'no';
}

/** Approves the proposals that this run has shown and created, if they wait for their author's vote. Standard output stays that of the proposal. */
export async function addAuthorVote(
  session: Session,
  identity: Identity,
  ids: readonly number[],
  wish: AuthorVote = 'yes',
): Promise<void> {
  const { terminal, reader, chain } = session;
  const me = idOf({ org: identity.org, member: identity.member.name });
  for (const id of ids) {
    const loaded = await loadProposal(reader, id);
    const { proposal, details } = loaded;
    const isAwaited = describeProposal(loaded).missing.people.includes(me);
    if (isAwaited && (wish === 'yes' || (await isConfirmed(terminal, `add your vote to proposal/${id}`)))) {
      const termsHash = checkedTerms(chain.genesisHash, proposal, details);
      const ballot = ballotOf(session, identity, { proposal, termsHash }, 'approve', '');
      await castBallot(session, identity, ballot).catch((error: unknown) => {
        // Colleagues were faster.
        if (!isTooLate(error)) throw error;
      });
    }
    const voted = describeProposal(await loadProposal(reader, id, false));
    tell(terminal, `proposal/${id}: ${voted.progress}`, ...votingLinkLines(voted));
  }
}
