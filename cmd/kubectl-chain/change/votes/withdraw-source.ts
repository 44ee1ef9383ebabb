import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import { identityOf, signAndSubmit, signerName, type Identity } from '../../core/chain/identity.ts';
import { withSession, type Session } from '../../core/chain/session.ts';
import type { SigningOptions } from '../../core/output/options.ts';
import { printOutcome } from '../../core/output/outcome.ts';
import { isWithdrawable, proposalsOfSource } from '../../core/proposals/of-source.ts';
import { askedSource, type SourceFlags } from '../../../../src/review/proposal/source.ts';
import { confirm } from '../../core/terminal/confirm.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';

/** For a pull request that was closed. It may have had no proposal, so that is a success too. */
export async function withdrawSource(
  terminal: Terminal,
  words: readonly string[],
  options: SigningOptions & SourceFlags,
): Promise<void> {
  const source = askedSource(options);
  if (source === undefined || words.length > 0) throw usageError('specify either a proposal or --source');
  await withSession(terminal, options, async (session) => {
    const identity = await identityOf(session, options);
    const found = (await proposalsOfSource(session.reader, identity, source.url)).filter(isWithdrawable);
    if (found.length === 0) terminal.stderr('you have no open proposal and no unused approval with this source\n');
    await withdrawAll(session, identity, found, options);
    const proposals = found.map(({ id }) => id);
    const outcome = options.dryRun === true ? 'would be withdrawn (dry run)' : 'withdrawn';
    await printOutcome(terminal, options, namesOf(found), found.length === 0 ? 'unchanged' : outcome, { proposals });
  });
}

const namesOf = (proposals: readonly Proposal[]): readonly string[] => proposals.map(({ id }) => `proposal/${id}`);

export async function withdrawAll(
  session: Session,
  identity: Identity,
  proposals: readonly Proposal[],
  options: SigningOptions,
): Promise<void> {
  if (proposals.length === 0 || options.dryRun === true) return;
  const who = signerName(identity);
  await confirm(session.terminal, options, `withdraw ${namesOf(proposals).join(', ')} as ${who}`);
  // The open parts of a release end together.
  for (const { id, state, release } of proposals)
    if (state !== 'OPEN' || id === (release?.proposals[0] ?? id))
      await signAndSubmit(session, identity, { kind: 'withdrawal', proposal: id });
}
