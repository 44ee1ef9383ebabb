import type { AttestedChange, ObjectPlace, Operation } from '../../../types/change.ts';
import type { GrantName } from '../../../types/grant.ts';

/** Creating a Job, a Pod or a hook runs it, so a grant for CREATE does not cover that. */
export type Action = Operation | 'RUN';

/** What a grant admits. The gate matches requests with these fields, and the review prints them. */
export interface GrantRule {
  readonly actions: readonly Action[];
  /**
   * - `reviewed`: the reviewed result or difference;
   * - `stored`: the approved result that was stored last;
   * - `previous`: the approval or baseline before this one, or the reverse of the reviewed difference;
   * - `absent`: the object that this proposal created is gone;
   * - `hook`: the reviewed result, or a hook of that name is gone.
   */
  readonly result: 'reviewed' | 'stored' | 'previous' | 'absent' | 'hook' | 'any';
  /** See `isGrantee`. */
  readonly user: 'anybody' | 'applier' | 'deployer' | 'named-deployer';
  /** `window`: until the deadline of the proposal. For the others see `isOpen`. */
  readonly period: 'window' | 'retry' | 'rollback' | 'month' | 'lasting';
  /** What must have happened to the object. */
  readonly after?: 'applied' | 'confirmed' | 'rolled-back';
  /** It counts rollbacks if the grant goes back, otherwise runs, or the uses of a follow-up. */
  readonly times?: number;
}

/** Nobody may save an approved migration for next year. */
export const MONTH_MS = 30 * 86_400_000;
const RUNS = 10;
export const ROLLBACKS = 5;
const WRITE = ['CREATE', 'UPDATE', 'DELETE'] as const;
const HOOK = ['RUN', 'DELETE'] as const;

// prettier-ignore
export const GRANTS: Readonly<Record<GrantName, GrantRule>> = {
  apply:           { actions: [...WRITE, 'RUN', 'CONNECT'], result: 'reviewed', user: 'applier', period: 'window', times: 1 },
  recreate:        { actions: ['CREATE', 'RUN'],    result: 'reviewed', user: 'applier',        period: 'month',    times: 1 },
  repeat:          { actions: WRITE,                result: 'reviewed', user: 'applier',        period: 'retry',    after: 'applied' },
  keep:            { actions: WRITE,                result: 'stored',   user: 'anybody',        period: 'lasting',  after: 'confirmed' },
  rerun:           { actions: HOOK,                 result: 'hook',     user: 'applier',        period: 'retry',    times: RUNS },
  clear:           { actions: ['DELETE'],           result: 'hook',     user: 'anybody',        period: 'lasting',  after: 'confirmed' },
  restore:         { actions: ['CREATE', 'UPDATE'], result: 'previous', user: 'deployer',       period: 'rollback', times: ROLLBACKS },
  remove:          { actions: ['DELETE'],           result: 'absent',   user: 'deployer',       period: 'rollback', times: ROLLBACKS },
  'remove-data':   { actions: ['DELETE'],           result: 'absent',   user: 'named-deployer', period: 'rollback', times: ROLLBACKS },
  reapply:         { actions: [...WRITE, 'RUN'],    result: 'reviewed', user: 'deployer',       period: 'retry',    after: 'rolled-back' },
  test:            { actions: [...HOOK, 'CREATE'],  result: 'hook',     user: 'named-deployer', period: 'month',    times: RUNS },
  'rollback-hook': { actions: [...HOOK, 'CREATE'],  result: 'hook',     user: 'named-deployer', period: 'rollback', times: RUNS },
  revert:          { actions: [...WRITE, 'RUN'],    result: 'reviewed', user: 'named-deployer', period: 'rollback', times: RUNS },
  'helm-storage':  { actions: WRITE,                result: 'any',      user: 'named-deployer', period: 'lasting' },
};

export const goesBack = (name: GrantName): boolean => ['previous', 'absent'].includes(GRANTS[name].result);

export const isRunnable = ({ group, resource }: Pick<ObjectPlace, 'group' | 'resource'>): boolean =>
  ['batch/jobs', '/pods'].includes(`${group}/${resource}`);

export function actionOf({ attributes, commitment }: AttestedChange): Action {
  const runs = isRunnable(attributes) || commitment.passing === true;
  return attributes.operation === 'CREATE' && runs ? 'RUN' : attributes.operation;
}
