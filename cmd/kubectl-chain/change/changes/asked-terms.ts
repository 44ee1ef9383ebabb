import { ChainError } from '../../../../src/errors/chain-error.ts';
import { parseDuration } from '../../../../src/files/duration.ts';
import { checkWindow } from '../../../../src/modules/proposals/propose.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import { USER_MAX } from '../../../../src/schema/limits.ts';
import type { Terms } from '../../../../src/types/grant.ts';
import type { Session } from '../../core/chain/session.ts';
import { zonedTime } from '../../../../src/text/zoned-time.ts';
import { askedSource, type SourceFlags } from '../../../../src/review/proposal/source.ts';
import { isRestricted, restrictionText } from '../../core/proposals/window.ts';
import { timeOption } from '../../core/terminal/time-option.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import type { ProposalPlan } from './submit-proposal.ts';
import { passesAll } from '../../../../src/modules/emergency/passing.ts';
import { PLANNED_BRAKES_KEY } from '../../../../src/modules/emergency/state-keys.ts';
import { readDocument } from '../../../../src/review/chain/state-documents.ts';
import { brakeNumber } from '../../../../src/review/context/planned-brakes.ts';
import { inline } from '../../../../src/text/terminal.ts';

export interface TermFlags extends SourceFlags {
  readonly notBefore?: string;
  readonly notAfter?: string;
  readonly applier?: string;
  readonly passBrake?: readonly string[];
  /** The result of `askedTerms`. */
  readonly terms?: Terms;
  /** The command goes on until the changes are applied. */
  readonly apply?: boolean;
}

/** Throws CLI_USAGE, GOVERNANCE_WINDOW. */
export function askedTerms({ notBefore, notAfter, applier, passBrake, apply }: TermFlags, nowMs: number): Terms {
  if (applier !== undefined && !isUserName(applier))
    throw usageError('--applier must be the name of a Kubernetes user, as `kubectl auth whoami` prints it');
  const notBeforeMs = notBefore === undefined ? undefined : timeOption('--not-before', notBefore).firstMs;
  const terms = {
    ...(notBeforeMs !== undefined && { notBeforeMs }),
    ...(notAfter !== undefined && { notAfterMs: endOf(notAfter, notBeforeMs ?? nowMs) }),
    ...(applier !== undefined && { applier }),
    ...(passBrake !== undefined && { passesBrakes: [...new Set(passBrake.map(brakeOf))].sort((a, b) => a - b) }),
  };
  // A second run of --apply continues the first, also inside the window. `checkPlannedTerms` lets it propose nothing new.
  if (apply !== true) checkFuture('--not-before', terms.notBeforeMs, nowMs);
  checkFuture('--not-after', terms.notAfterMs, nowMs);
  checkWindow(terms, nowMs);
  return terms;
}

const isUserName = (name: string): boolean => name !== '' && name.length <= USER_MAX && name === inline(name).trim();

function brakeOf(text: string): number {
  const id = brakeNumber(text);
  if (id === undefined)
    throw usageError(
      `--pass-brake ${inline(text)}: must be the number of a planned brake, as \`kubectl chain status\` shows it`,
    );
  return id;
}

function endOf(text: string, beginMs: number): number {
  const lastsMs = parseDuration(text);
  return lastsMs === undefined ? timeOption('--not-after', text).endMs : beginMs + lastsMs;
}

/** Without terms, any will do. A duration ends later in each run, so it accepts the end that a proposal has. */
export function hasAskedTerms({ grants }: Proposal, { terms, notAfter = '' }: TermFlags): boolean {
  if (!passesAll(grants, terms)) return false;
  const hasEnd = parseDuration(notAfter) !== undefined || grants?.notAfterMs === terms?.notAfterMs;
  return (
    !isRestricted(terms) || (hasEnd && grants?.notBeforeMs === terms?.notBeforeMs && grants?.applier === terms?.applier)
  );
}

function checkFuture(flag: string, ms: number | undefined, nowMs: number): void {
  if (ms !== undefined && ms <= nowMs)
    throw usageError(`${flag}: ${zonedTime(ms)} is in the past; it is now ${zonedTime(nowMs)}`);
}

/** Finds a wrong --source or --pass-brake before the slow prediction starts. Throws CLI_USAGE, GOVERNANCE_BRAKE_UNKNOWN. */
export async function checkTermFlags({ reader }: Session, { terms, ...flags }: TermFlags): Promise<void> {
  askedSource(flags);
  if (terms?.passesBrakes === undefined) return;
  const planned = (await readDocument(reader, PLANNED_BRAKES_KEY)) ?? [];
  const brake = terms.passesBrakes.find((id) => planned.every((one) => one.id !== id));
  if (brake !== undefined) throw new ChainError('GOVERNANCE_BRAKE_UNKNOWN', { brake });
}

/** Only one live proposal may contain a change, and its terms cannot be edited. Throws CLI_OTHER_TERMS, CLI_USAGE. */
export function checkPlannedTerms({ fresh, elsewhere }: ProposalPlan, flags: TermFlags, nowMs: number): void {
  if (!isRestricted(flags.terms) && flags.terms?.passesBrakes === undefined) return;
  const other = elsewhere.find((one) => one && !hasAskedTerms(one, flags));
  if (other !== undefined)
    throw new ChainError('CLI_OTHER_TERMS', {
      proposal: other.id,
      terms: passesAll(other.grants, flags.terms)
        ? restrictionText(other.grants) || 'no time window and no --applier'
        : 'it was proposed without this --pass-brake',
    });
  if (fresh.length > 0) checkFuture('--not-before', flags.terms?.notBeforeMs, nowMs);
}
