/** How long a deleted Pod may take to shut down. For every other kind, the API server ignores a grace period. */
import type { ChangeAttributes } from '../../types/change.ts';
import type { JsonObject } from '../../types/json.ts';
import { at, textAt } from '../json.ts';
import { isPod } from './throwaway-pods.ts';

type Deletion = Pick<ChangeAttributes, 'group' | 'resource' | 'options'>;

const USUAL_SECONDS = 30;

/** The API server reads a negative period as one second. */
const effective = (seconds: number): number => (seconds < 0 ? 1 : Math.min(seconds, Number.MAX_SAFE_INTEGER));

/** The period in the options of a Pod's deletion. The API server fills it in before admission, except for a collection. */
export function askedSeconds(deletion: Deletion): number | undefined {
  const digits = /"gracePeriodSeconds":(-?\d+)/.exec(deletion.options)?.[1];
  return digits === undefined || !isPod(deletion) ? undefined : effective(Number(digits));
}

/**
 * The attribute `gracePeriod`. A Pod that has no Node, or that has ended, always gets 0 seconds from the API server, so
 * its deletion is an ordinary one. The marks of a deletion that has begun must not count, because only the later
 * admission requests of a forced deletion have them.
 */
export function gracePeriodOf(deletion: Deletion, pod: JsonObject | null): Pick<ChangeAttributes, 'gracePeriod'> {
  const asked = askedSeconds(deletion);
  const hasEnded = ['Succeeded', 'Failed'].includes(textAt(pod, 'status', 'phase'));
  if (asked === undefined || hasEnded || textAt(pod, 'spec', 'nodeName') === '') return {};
  const own = at(pod, 'spec', 'terminationGracePeriodSeconds') ?? USUAL_SECONDS;
  const usual = Number.isSafeInteger(own) ? effective(own as number) : Number.MAX_SAFE_INTEGER;
  return asked === usual ? {} : { gracePeriod: { asked, usual } };
}

export const shortensGracePeriod = ({ gracePeriod }: Pick<ChangeAttributes, 'gracePeriod'>): boolean =>
  gracePeriod !== undefined && gracePeriod.asked < gracePeriod.usual;
