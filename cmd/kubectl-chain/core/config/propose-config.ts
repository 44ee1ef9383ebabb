import * as z from 'zod';
import { counted } from '../../../../src/codec/english.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import { configProposal } from '../../../../src/modules/proposals/config-proposal.ts';
import type { Hash } from '../../../../src/types/brand.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { signerOf, freshNonce, identityOf, signAndSubmit, signerName, type Identity } from '../chain/identity.ts';
import { withSession, type Session } from '../chain/session.ts';
import { followProposal } from '../installed-gate/follow-votes.ts';
import { widen, wideningsOf } from '../installed-gate/widen.ts';
import type { SigningOptions } from '../output/options.ts';
import { printOutcome } from '../output/outcome.ts';
import { printPaged, type PagerOptions } from '../output/pager.ts';
import { apiVersion } from '../output/print.ts';
import { addAuthorVote, confirmWithVote } from '../proposals/author-vote.ts';
import { confirm } from '../terminal/confirm.ts';
import { tell } from '../terminal/tell.ts';
import { paintDiff, type Terminal } from '../terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { versionOf } from '../../../../src/review/configuration/comparison.ts';
import { sourcesOf } from '../proposals/sources.ts';
import { buildReview } from '../../../../src/review/build-review.ts';
import { noteLines, reviewLines } from '../../../../src/review/terminal/review.ts';
import { evaluateOnState } from '../../../../src/review/chain/state-documents.ts';
import { whoDecides } from './who-decides.ts';

export interface FileOptions extends SigningOptions {
  readonly filename?: readonly string[];
}

export const metadata = z.strictObject({ name: z.string().min(1) });
export const documentHeader = { apiVersion: z.literal(apiVersion), metadata: metadata.optional() };

export interface ConfigOptions extends FileOptions, PagerOptions {
  readonly full?: boolean;
  /** False if the command has steps that must come before the deciding vote. */
  readonly offersVote?: false;
  /** How the question announces the vote that such a command adds itself. Left out if that vote cannot count. */
  readonly voteClause?: string;
}

/** All changes of one proposal are executed together or not at all. */
export async function proposeConfig(
  terminal: Terminal,
  options: ConfigOptions,
  build: (session: Session, identity: Identity) => Promise<readonly ConfigChange[]>,
): Promise<void> {
  await withSession(terminal, options, async (session) => {
    const identity = await identityOf(session, options);
    await submitConfig(session, identity, await build(session, identity), options);
  });
}

/** Shows the proposal, asks for confirmation, and signs. `also` ends the question. Returns its id, except in a dry run. */
export async function submitConfig(
  session: Session,
  identity: Identity,
  config: readonly ConfigChange[],
  options: ConfigOptions,
  also = '',
): Promise<number | undefined> {
  const { terminal } = session;
  if (config.length === 0) throw new ChainError('CLI_NOTHING', { what: 'the chain already has this configuration' });
  const review = await buildReview(sourcesOf(session, identity), { config }, { isFull: options.full });
  await printPaged(terminal, options, 'stderr', paintDiff(terminal, reviewLines(review)));
  const { notes, mayCount } = await evaluateOnState(session.reader, (docs) =>
    whoDecides(docs, config, signerOf(identity), terminal.nowMs()),
  );
  tell(terminal, ...noteLines(review, terminal.rows), ...notes);
  const { org, member } = identity;
  const what = counted(config.length, 'configuration change');
  if (options.dryRun === true) {
    await printOutcome(
      terminal,
      options,
      'proposal',
      `for ${what} would be created as ${signerName(identity)} (dry run)`,
    );
    return undefined;
  }
  const widenings = await wideningsOf(session, config);
  const widens = widenings.length > 0 && config.some(({ type }) => type === 'policy-put');
  const vote = mayCount ? (options.voteClause ?? '') : '';
  const question = `propose ${what} as ${signerName(identity)}${vote}${also}${widens ? ', and extend the gate to it' : ''}`;
  const offersVote = options.offersVote !== false;
  if (!offersVote) await confirm(terminal, options, question);
  const wish = offersVote ? await confirmWithVote(terminal, options, identity, question, mayCount) : 'no';
  const { index, result } = await signAndSubmit(
    session,
    identity,
    configProposal(config, freshNonce(), options.reason),
  );
  await printOutcome(terminal, options, `proposal/${result.proposal ?? ''}`, 'proposed', {
    proposal: result.proposal,
    org,
    member: member.name,
    record: index,
  });
  for (const widening of widenings) await widen(session, widening, config);
  if (wish !== 'no') {
    const id = result.proposal ?? 0;
    await addAuthorVote(session, identity, [id], wish);
    await followProposal(session, { id, config });
  }
  return result.proposal ?? undefined;
}

/** The change with the version that it replaces; nothing if the current version is the same. */
export function putIfChanged<T extends Parameters<typeof versionHash>[1]>(
  before: T | undefined,
  after: T,
  change: (replaces: Hash | null) => ConfigChange,
): ConfigChange[] {
  const replaces = before === undefined ? null : versionOf(before);
  return replaces === versionOf(after) ? [] : [change(replaces)];
}

export function requireVersion(replaces: Hash | null, what: string): Hash {
  if (replaces === null) throw new ChainError('CLI_NOT_FOUND', { what });
  return replaces;
}

/** The files of -f. Throws CLI_USAGE if there are none. */
export function requiredFiles({ filename = [] }: FileOptions): readonly string[] {
  if (filename.length === 0) throw usageError('give -f FILE');
  return filename;
}
