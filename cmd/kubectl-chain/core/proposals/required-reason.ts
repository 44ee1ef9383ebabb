/** Tells an author what the chain would say about the reason, before anything is signed. */
import { isChainError } from '../../../../src/errors/chain-error.ts';
import type { Policy } from '../../../../src/governance/policy.ts';
import { patternsOf, reasonError, reasonText } from '../../../../src/governance/reasons/required.ts';
import { requirementsOf } from '../../../../src/governance/requirement.ts';
import type { Requirement } from '../../../../src/modules/proposals/types.ts';
import { REASON_MAX } from '../../../../src/schema/limits.ts';
import type { Hash } from '../../../../src/types/brand.ts';
import { policiesInForce } from '../../../../src/review/chain/policies-in-force.ts';
import type { Session } from '../chain/session.ts';
import { signingKey } from '../chain/signing-key.ts';
import type { SigningOptions } from '../output/options.ts';
import type { Terminal } from '../terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { warn } from '../terminal/tell.ts';
import { inline } from '../../../../src/text/terminal.ts';

/** The reason of `--reason`, or the one that the author types instead. A dry run only warns. Throws GOVERNANCE_REASON_REQUIRED. */
export async function matchingReason(
  terminal: Terminal,
  requirements: readonly Requirement[],
  { reason: given = '', yes, dryRun }: SigningOptions,
): Promise<string> {
  for (let reason = given; ;) {
    if (reason.length > REASON_MAX) throw usageError(`--reason: at most ${REASON_MAX} characters`);
    const error = reasonError(requirements, reason);
    if (error === undefined) return reason;
    if (dryRun === true) {
      warn(terminal, `${error.message}; give it with --reason`);
      return reason;
    }
    if (!terminal.isInteractive || yes === true) throw error;
    const question = inline(`This needs ${reasonText(patternsOf(requirements))}. Reason (empty to stop): `);
    reason = (await terminal.ask(question, false)).trim();
    if (reason === '') throw error;
  }
}

/** `digests`: of the policies that match the changes of a new proposal. */
export async function reasonUnder(
  session: Session,
  digests: readonly Hash[],
  options: SigningOptions,
): Promise<string> {
  const matched = (await policiesInForce(session)).filter(({ digest }) => digests.includes(digest));
  return matchingReason(session.terminal, requirementsOf(matched), options);
}

/**
 * The options with a matching reason, if the author is about to type a passphrase. Changes that are proposed or approved
 * already need no reason, but only the key can find them. So a pipeline, whose key opens without a question, is told later.
 */
export async function withReasonBeforePassphrase<Options extends SigningOptions & { readonly check?: boolean }>(
  session: Session,
  options: Options,
  matched: (inForce: readonly Policy[]) => readonly Policy[] | Promise<readonly Policy[]>,
): Promise<Options> {
  if (options.dryRun === true || options.check === true || !(await needsPassphrase(session, options))) return options;
  const inForce = await policiesInForce(session);
  if (reasonError(requirementsOf(inForce), options.reason ?? '') === undefined) return options;
  return {
    ...options,
    reason: await matchingReason(session.terminal, requirementsOf(await matched(inForce)), options),
  };
}

export async function needsPassphrase({ terminal, home, config }: Session, options: SigningOptions): Promise<boolean> {
  if (options.passphraseFile ?? terminal.env['KUBECTL_CHAIN_PASSPHRASE_FILE']) return false;
  // Any other error is reported where the key is used.
  return signingKey({ ...terminal, isInteractive: false }, home, config.defaultKey, options).then(
    () => false,
    (error: unknown) => isChainError(error, 'CLI_PASSPHRASE'),
  );
}
