import { ChainError } from '../../../../../src/errors/chain-error.ts';
import type { Identity } from '../../../core/chain/identity.ts';
import { policiesInForce } from '../../../../../src/review/chain/policies-in-force.ts';
import type { Session } from '../../../core/chain/session.ts';
import { evaluateOnState } from '../../../../../src/review/chain/state-documents.ts';
import type { SigningOptions } from '../../../core/output/options.ts';
import { printOutcome } from '../../../core/output/outcome.ts';
import { isOwn, isWithdrawable, proposalsOfSource } from '../../../core/proposals/of-source.ts';
import { tell } from '../../../core/terminal/tell.ts';
import { withdrawAll } from '../../votes/withdraw-source.ts';
import { hasAskedTerms, type TermFlags } from '../asked-terms.ts';
import type { PredictedAdmission } from '../existing-proposal.ts';
import { compare, holdersOf, type Comparison, type RenderedPart } from './comparison.ts';
import { staleness, verdictOn } from './verdict.ts';
import { reasonUnder } from '../../../core/proposals/required-reason.ts';
import { inline } from '../../../../../src/text/terminal.ts';

type Options = SigningOptions & TermFlags;

/** Prints whether the rendering may be applied. Throws CLI_NOT_APPROVED unless it may. */
export async function checkApproval(
  session: Session,
  identity: Identity,
  parts: readonly RenderedPart[],
  options: Options,
): Promise<void> {
  const { terminal } = session;
  const comparison = await comparisonOf(session, identity, parts, options.source);
  const { reason, message, proposal } = verdictOn(comparison, {
    hasTerms: (one) => hasAskedTerms(one, options),
    hasProposer: (one) => options.source === undefined || isOwn(one, identity),
    nowMs: terminal.nowMs(),
  });
  const proposals = holdersOf(comparison).map(({ id }) => id);
  const { rivals } = comparison;
  const fields = { reason, message: inline(message), proposal: proposal?.id, proposals, rivals };
  const names = proposal === undefined ? [] : [`proposal/${proposal.id}`];
  await printOutcome(terminal, options, names, reason, fields);
  if (reason !== 'approved') throw new ChainError('CLI_NOT_APPROVED', { reason, message: fields.message });
  if (proposal === undefined) tell(terminal, message);
  for (const id of rivals)
    terminal.stderr(
      `note: proposal/${id} shares changes with this release; before you apply, run: kubectl chain withdraw ${id}\n`,
    );
}

/** A new commit withdraws the proposals of its source, unless they have the same result. Returns the parts as they are then. */
export async function withoutEarlierCommits<Part extends RenderedPart>(
  session: Session,
  identity: Identity,
  parts: readonly Part[],
  options: Options,
): Promise<readonly Part[]> {
  if (options.commit === undefined) return parts;
  const comparison = await comparisonOf(session, identity, parts, options.source);
  const why = staleness(comparison, (one) => hasAskedTerms(one, options));
  if (why === undefined) return parts;
  const stale = comparison.ofSource.filter(isWithdrawable);
  // Otherwise the earlier proposal would be gone, and the new one refused.
  const unapproved = parts.flatMap(({ found }) => found.filter(({ admitted }) => admitted === undefined));
  if (options.dryRun !== true)
    await reasonUnder(
      session,
      unapproved.flatMap(({ policies }) => policies),
      { ...options, yes: true },
    );
  tell(session.terminal, `note: ${why.message}; the proposal is outdated, and will be withdrawn`);
  await withdrawAll(session, identity, stale, options);
  const withoutStale = (one: PredictedAdmission): PredictedAdmission =>
    stale.some(({ id }) => id === one.existing?.proposal.id) ? { ...one, existing: undefined } : one;
  return parts.map((part) => ({ ...part, found: part.found.map(withoutStale) }));
}

async function comparisonOf(
  session: Session,
  identity: Identity,
  parts: readonly RenderedPart[],
  url: string | undefined,
): Promise<Comparison> {
  const ofSource = url === undefined ? [] : await proposalsOfSource(session.reader, identity, url);
  const policies = await policiesInForce(session);
  return evaluateOnState(session.reader, (docs) => compare(docs, policies, parts, ofSource));
}
