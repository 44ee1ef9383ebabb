import { APP_VERSION_NEWEST } from '../../../ledger/index.ts';
import { accountOf, shortUser } from '../../../governance/accounts.ts';
import { leavingUsers, usersIn, type ExemptionChange } from '../../../governance/exemptions.ts';
import { parseExemptions } from '../../../governance/policy-parse.ts';
import type { Selector } from '../../../governance/policy.ts';
import { policyKey } from '../../../execution/state-keys.ts';
import { when, withRemarks, yamlDiff, type ChangeOf, type PartialReview } from '../change-review.ts';
import type { ReviewContext } from '../review-context.ts';
import { exactDuration } from '../../../text/durations.ts';
import { orUndefined } from '../../../errors/or-undefined.ts';
import { withStandIns } from '../../who-can/stand-in-review.ts';
import { uncovered } from './policy-weakenings.ts';
import { controllerLines, inOneLine, isCopied, runsCode } from '../../coverage/powers.ts';
import { writesText } from '../../coverage/selectors.ts';

/** Undefined for entries that this version cannot read. */
export async function reviewExemption(
  context: ReviewContext,
  change: ChangeOf<'exemption-put'>,
): Promise<PartialReview | undefined> {
  const exemptions = readableExemptions(change);
  if (exemptions === undefined) return undefined;
  context.steps.push({ change });
  const { added, removed } = exemptions;
  const policy = await context.document(policyKey(change.policy));
  const granted = uncovered(added, removed);
  const isDelayed = change.delayMs !== undefined;
  const isStale = policy === undefined || (!isDelayed && uncovered(removed, policy.spec.exclude).length > 0);
  const lost = uncovered(removed, added);
  const running = granted.filter(runsCode);
  const listed = (exclude: readonly Selector[]): unknown =>
    exclude.length === 0 ? undefined : { exclude: exclude.map(inOneLine) };
  const review = {
    exemptionsOf: change.policy,
    exemptAccounts: usersIn(granted)
      .filter((user) => accountOf(user) !== undefined)
      .map(shortUser),
    warnings: [
      ...when(
        context.isPending && isStale,
        `policy ${change.policy} or the exemption to be removed no longer exists, so the whole proposal will fail`,
      ),
      ...when(
        running.length > 0,
        `${names(running)} can then run any code in the namespace, with access to its Secrets and ServiceAccounts`,
      ),
    ],
    notes: [
      ...when(
        isDelayed,
        `the whole proposal comes into force no sooner than ${exactDuration(change.delayMs ?? 0)} after its approval`,
      ),
      ...when(
        isDelayed,
        `it then removes ${leavingUsers(exemptions).map(shortUser).join(', ')} from every exemption of this policy`,
      ),
      ...when(lost.length > 0, `these writes of ${names(lost)} need votes again, unless another exemption covers them`),
    ],
    diff: yamlDiff(listed(removed), listed(added)),
  };
  const { notes: standIns = [], ...remarks } = await withStandIns(context, {}, granted, policy?.spec.clusters ?? ['*']);
  return withRemarks({ ...review, standIns }, remarks);
}

const names = (entries: readonly Selector[]): string => usersIn(entries).map(shortUser).join(', ');

export function exemptionWeakenings({ added, removed }: ExemptionChange): readonly string[] {
  const granted = uncovered(added, removed);
  const single = granted.filter((entry) => !isCopied(entry));
  return [
    ...controllerLines(granted),
    ...single.map((entry) => `without votes, ${names([entry])} may ${writesText(entry)}`),
  ];
}

export function readableExemptions(change: ChangeOf<'exemption-put'>): ExemptionChange | undefined {
  try {
    return parseExemptions(change, APP_VERSION_NEWEST);
  } catch (error) {
    return orUndefined(error);
  }
}
