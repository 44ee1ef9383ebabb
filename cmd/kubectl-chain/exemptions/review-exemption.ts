import { isChainError } from '../../../src/errors/chain-error.ts';
import { shortUser } from '../../../src/governance/accounts.ts';
import { usersIn, type ExemptionChange } from '../../../src/governance/exemptions.ts';
import { parseExemptions } from '../../../src/governance/policy-parse.ts';
import type { Policy, Selector } from '../../../src/governance/policy.ts';
import { policyKey } from '../../../src/execution/state-keys.ts';
import { when, yamlDiff, type ChangeOf, type PartialReview } from '../config/change-review.ts';
import type { ReviewContext } from '../config/review-context.ts';
import { withStandIns } from '../config/stand-in-review.ts';
import { uncovered } from '../policies/policy-weakenings.ts';
import { inGroup, overlaps, writesText } from './selectors.ts';

/** Undefined for entries that this version cannot read. */
export async function reviewExemption(
  context: ReviewContext,
  change: ChangeOf<'exemption-put'>,
): Promise<PartialReview | undefined> {
  const exemptions = readable(change);
  if (exemptions === undefined) return undefined;
  const { added, removed } = exemptions;
  const policy = await context.document<Policy>(policyKey(change.policy));
  const granted = uncovered(added, removed);
  const isStale = policy === undefined || uncovered(removed, policy.spec.exclude).length > 0;
  const running = granted.filter(startsContainers);
  const listed = (exclude: readonly Selector[]): unknown => (exclude.length === 0 ? undefined : { exclude });
  const review = {
    title: `change the exemptions of policy ${change.policy}`,
    weakenings: exemptionWeakenings(exemptions),
    warnings: [
      ...when(
        context.isPending && isStale,
        `policy ${change.policy} or the exemption to remove is gone, so the whole proposal will fail`,
      ),
      ...when(
        running.length > 0,
        `${names(running)} can then run any code there, with the Secrets and ServiceAccounts of the namespace`,
      ),
    ],
    notes: when(
      removed.length > 0,
      `the removed writes of ${names(removed)} need votes again, unless another exemption covers them`,
    ),
    diff: yamlDiff(listed(removed), listed(added)),
  };
  return withStandIns(context, review, usersIn(granted), policy?.spec.clusters ?? ['*']);
}

const names = (entries: readonly Selector[]): string => usersIn(entries).map(shortUser).join(', ');

export function exemptionWeakenings({ added, removed }: ExemptionChange): readonly string[] {
  return uncovered(added, removed).map((entry) => `without votes, ${names([entry])} may ${writesText(entry)}`);
}

function readable(change: ChangeOf<'exemption-put'>): ExemptionChange | undefined {
  try {
    return parseExemptions(change);
  } catch (error) {
    if (!isChainError(error)) throw error;
    return undefined;
  }
}

const RUNNING: Selector = {
  operations: ['CREATE', 'UPDATE', 'CONNECT'],
  resources: [
    ...inGroup('', 'pods', 'pods/exec', 'pods/ephemeralcontainers', 'replicationcontrollers'),
    ...inGroup('apps', 'daemonsets', 'deployments', 'replicasets', 'statefulsets'),
    ...inGroup('batch', 'cronjobs', 'jobs'),
  ],
};
const INERT_PATH = /^\/(metadata|status|spec\/(replicas|suspend|template\/metadata))(\/|$)|\/env\/\[name=STAKATER_/;

const startsContainers = (entry: Selector): boolean =>
  overlaps(RUNNING, entry) && entry.paths?.every((path) => INERT_PATH.test(path)) !== true;
