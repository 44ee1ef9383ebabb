/** The committee acts for a team that cannot. From app version 12 on. */
import { invalidConfig } from '../../execution/config-refusal.ts';
import { addDue, removeDue } from '../../execution/due.ts';
import type { Execution } from '../../execution/execution.ts';
import type { ConfigChanges } from '../../types/config-change.ts';
import { recount } from '../proposals/settle.ts';
import { STEP_INS_KEY } from './state-keys.ts';
import { stepInsOf, teamOf } from './teams.ts';

const dueIdOf = (team: string): string => `step-in/${team}`;

/** Begins it, gives it another end, or ends it. Throws GOVERNANCE_CONFIG_INVALID. */
export function stepIn(x: Execution, { type, team, forMs }: ConfigChanges['step-in'], proposal: number): void {
  const others = stepInsOf(x.docs).filter((one) => one.team !== team);
  removeDue(x, new Set([dueIdOf(team)]));
  if (forMs === 0) {
    if (others.length === stepInsOf(x.docs).length)
      throw invalidConfig(type, `the committee has not stepped in for team ${team}`);
    return x.docs.put(STEP_INS_KEY, others);
  }
  if (teamOf(x.docs, team) === undefined) throw invalidConfig(type, `there is no team ${team}`);
  const untilMs = x.timeMs + forMs;
  x.docs.put(STEP_INS_KEY, [...others, { team, untilMs, proposal }]);
  addDue(x, { dueMs: untilMs, id: dueIdOf(team) });
}

/** Its time is over. As when somebody leaves a team, the unused approvals that depend on the committee end too. */
export function endStepIn(x: Execution, team: string): void {
  x.docs.put(
    STEP_INS_KEY,
    stepInsOf(x.docs).filter((one) => one.team !== team),
  );
  recount(x, []);
}
