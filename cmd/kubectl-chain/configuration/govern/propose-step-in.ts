import { usageError } from '../../../../src/errors/usage-error.ts';
import { STEP_INS_KEY } from '../../../../src/modules/committee/state-keys.ts';
import { appVersionInForce } from '../../../../src/review/chain/app-version.ts';
import { readDocument } from '../../../../src/review/chain/state-documents.ts';
import { STEP_IN_MS_MAX } from '../../../../src/schema/limits.ts';
import { exactDuration } from '../../../../src/text/durations.ts';
import { durationOption } from '../../core/chain/session.ts';
import { proposeConfig } from '../../core/config/propose-config.ts';
import type { SigningOptions } from '../../core/output/options.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { existingTeam } from './owner.ts';

interface Options extends SigningOptions {
  readonly for?: string;
  readonly end?: boolean;
}

/** Proposes that the committee acts for a team for a limited time, or that it stops doing so. */
export function proposeStepIn(terminal: Terminal, team: string, options: Options): Promise<void> {
  const isEnd = options.end === true;
  if (isEnd === (options.for !== undefined)) throw usageError('give either --for DURATION, such as --for 4h, or --end');
  const forMs = durationOption('--for', options.for, 0);
  if (!isEnd && (forMs === 0 || forMs > STEP_IN_MS_MAX))
    throw usageError(`--for must be more than 0, and at most ${exactDuration(STEP_IN_MS_MAX)}`);
  if ((options.reason ?? '').trim() === '') throw usageError(`give --reason TEXT, which team ${team} will read`);
  return proposeConfig(terminal, options, async (session) => {
    const stepIns = (await readDocument(session.reader, STEP_INS_KEY)) ?? [];
    if (!isEnd) await existingTeam(session, team, await appVersionInForce(session.reader));
    else if (!stepIns.some((one) => one.team === team))
      throw usageError(`the committee is not acting for team ${team}, so there is nothing to end`);
    return [{ type: 'step-in', team, forMs }];
  });
}
