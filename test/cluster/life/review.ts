/** What a voter reads in the three rows of a review. */
import type { ProposalJson } from '../../../src/review/proposal/proposal-json.ts';
import { shortUser } from '../../../src/governance/accounts.ts';
import type { User } from '../../life/company.ts';
import type { Right } from '../../life/rights/verdict.ts';
import type { Review } from '../../life/world.ts';
import { userOf } from './company.ts';
import { NAMES, objectName } from './objects.ts';

type Label = 'Apply' | 'Roll back' | 'Drift';

const WAYS_BACK: readonly string[] = ['restore', 'remove', 'remove-data'];
/** Default: Apply. */
const ROWS: Partial<Record<Right, readonly Label[]>> = {
  'roll back': ['Roll back'],
  'go forward': ['Roll back'],
  // Whoever may roll back is not named again.
  'repair drift': ['Roll back', 'Drift'],
  hook: ['Apply', 'Drift'],
};
/** How a review names them if it cannot know their names. */
const GROUPS: Partial<Record<User, string>> = {
  alice: 'a deployer of the policy',
  bob: 'a deployer of the policy',
  argo: 'a controller',
};

/** In one line. @throws Error if the review lacks the row. */
function rowOf(printed: string, label: Label): string {
  const [, row] = new RegExp(`^${label}  +(.*(?:\n  .*)*)`, 'm').exec(printed) ?? [];
  if (row === undefined) throw new Error(`the review has no row "${label}":\n${printed}`);
  return row.replaceAll(/\s+/g, ' ');
}

/**
 * The objects, as `RESOURCE NAMESPACE/NAME`, for which the review promises a rollback.
 * @throws Error if its printed row says otherwise than its JSON.
 */
export function rollbacksOf({ grants = [] }: ProposalJson, printed: string): readonly string[] {
  const promised = grants.flatMap(({ name, objects }) => (WAYS_BACK.includes(name) ? objects : []));
  const row = rowOf(printed, 'Roll back');
  if (row.startsWith('no rollback') !== (promised.length === 0))
    throw new Error(`the grants promise the rollback of [${promised.join(', ')}], but the review says: ${row}`);
  return promised;
}

export function reviewOf(proposal: ProposalJson, printed: string): Review {
  const rollbacks = rollbacksOf(proposal, printed);
  return {
    printed,
    rollbacks: NAMES.filter((name) => rollbacks.some((title) => title.endsWith(`/${objectName(name)}`))),
    names(user, right) {
      const text = (ROWS[right] ?? ['Apply']).map((label) => rowOf(printed, label)).join();
      return [shortUser(userOf(user)), 'anybody', GROUPS[user]].some((one) => one !== undefined && text.includes(one));
    },
  };
}
