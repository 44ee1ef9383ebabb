/** A planned brake stops whatever brings something new, unless its voters have let it pass. */
import { isHook } from '../company.ts';
import type { History } from '../history.ts';
import type { Request } from '../world.ts';
import type { Right, Verdict } from './verdict.ts';

/** One period. Those of a weekly brake have the same number. */
export interface PlannedBrake {
  readonly id: number;
  readonly recurs: boolean;
  readonly fromMs: number;
  untilMs: number;
}

const GOING_FORWARD: readonly Right[] = ['apply', 'go forward', 'access'];

/** The verdict on a right, once the brakes of the namespace are taken into account. */
export function underBrakes(history: History, request: Request, found: Verdict): Verdict {
  const { must, right, approval, why } = found;
  const holds = ({ id, fromMs, untilMs }: PlannedBrake, passes: readonly number[] = []): boolean =>
    fromMs <= history.now() && history.now() < untilMs && !passes.includes(id);
  if (must === 'refuse' || !history.brakes.some((one) => holds(one, approval?.passes))) return found;
  const refused: Verdict = { ...found, must: 'refuse', why: ['a planned brake stops it'] };
  const open = (name: string): Verdict => ({ ...found, must: 'either', why: [...why, name] });
  const steps = approval?.steps ?? [];
  if (isHook(request.name) || right === 'test') {
    const isDeleted = steps.some(({ name, to, state }) => name === request.name && to === null && state !== 'waiting');
    // The brake must not leave an object deleted, and tools tidy up the hooks that have run.
    return request.to === null || isDeleted ? open('a hook is deleted or replaced during a brake') : refused;
  }
  return GOING_FORWARD.includes(right) ? refused : found;
}
