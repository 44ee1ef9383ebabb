/**
 * The store can refuse a write that break-glass has admitted. The node that refused it then gives the use back. Its word is enough, because the record stays
 * among those that a vote ratifies, and uses and refunds together never exceed what the member could have asked for.
 */
import { organisation } from '../../execution/active-config.ts';
import { done, type Execution, type Outcome } from '../../execution/execution.ts';
import { BREAK_GLASS_USES_MAX } from '../../schema/limits.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { closeProposal, readProposal } from '../proposals/proposals.ts';
import { STORE_KEY } from '../store/state-keys.ts';
import { putOpen, withUseCounted } from './break-glass.ts';
import { breakGlassesOf, breakGlassOf, holderId, holderOf, incidentsIn } from './holders.ts';
import { limitsOf } from './incident.ts';
import { refusal } from './opening.ts';
import { ratifiersOf } from './ratifiers.ts';
import { endUses, firstRecordOf, REPEAT_MS } from './repeated-reviews.ts';
import { refundableKey } from './state-keys.ts';
import type { BreakGlassRefundPayload, Holder, OpenBreakGlass } from './types.ts';

/** Call this with what `useBreakGlass` returned. */
export function noteRefundable(x: Execution, holder: Holder, before: OpenBreakGlass | undefined, leaf: number): void {
  if (x.appVersion < SINCE_VERSION.storeUsers || before === undefined) return;
  if (x.docs.get(STORE_KEY)?.cluster !== before.cluster) return;
  const earlier = x.docs.get(refundableKey(holderId(holder)));
  const attemptsLeft = before.total ? limitsOf(before.total).uses : BREAK_GLASS_USES_MAX - before.uses.length;
  const { records, refundsLeft } =
    earlier?.id === before.id ? earlier : { records: [], refundsLeft: attemptsLeft - before.usesLeft };
  x.docs.put(refundableKey(holderId(holder)), {
    id: before.id,
    records: [...records, leaf],
    refundsLeft,
    untilMs: Math.min(before.untilMs, x.timeMs + REPEAT_MS),
    exhausted: before.usesLeft === 1 ? before : null,
  });
}

/** Throws GOVERNANCE_BREAK_GLASS_REFUSED. */
export function executeRefund(x: Execution, { owner: org, record }: BreakGlassRefundPayload): Outcome {
  const first = firstRecordOf(x.docs, record);
  const incident = incidentsIn(breakGlassesOf(x.docs, org)).find(({ uses }) => uses.includes(first));
  const holder = holderOf(org, incident ?? {});
  const refundable = x.docs.get(refundableKey(holderId(holder)));
  if (!refundable?.records.includes(first) || x.timeMs >= refundable.untilMs)
    throw refusal(holder, `record/${record} is not a recent break-glass write to the store`);
  if (refundable.refundsLeft <= 0) throw refusal(holder, 'it allows no further attempts');
  const { open, unratified } = breakGlassOf(x.docs, holder);
  if (open?.id === refundable.id) putOpen(x, org, { ...open, usesLeft: open.usesLeft + 1 }, unratified);
  else reopen(x, holder, refundable.exhausted);
  // Otherwise the next attempt would be free, as one more admission request of this use.
  endUses(x, ({ records }) => records.includes(first));
  x.docs.put(refundableKey(holderId(holder)), {
    ...refundable,
    records: refundable.records.filter((other) => other !== first),
    refundsLeft: refundable.refundsLeft - 1,
    exhausted: null,
  });
  return done();
}

/** The last use has closed the break-glass and opened its ratification. Both are taken back, unless somebody has acted since. */
function reopen(x: Execution, holder: Holder, exhausted: OpenBreakGlass | null): void {
  const { open, unratified } = breakGlassOf(x.docs, holder);
  const waiting = unratified.find(({ id }) => id === exhausted?.id);
  if (exhausted === null || waiting === undefined || open !== null) throw refusal(holder, 'it is closed');
  const proposal = readProposal(x.docs, waiting.proposal);
  if (proposal?.state !== 'OPEN' || proposal.votes.length > 0) throw refusal(holder, 'the vote on it has begun');
  const member = organisation(x.docs, holder.org)?.members.find(({ name }) => name === exhausted.member);
  if (member?.frozen === true) throw refusal(holder, `the key of ${member.name} is frozen`);
  closeProposal(x, proposal, 'SUPERSEDED', 'GOVERNANCE_BREAK_GLASS_REFUNDED');
  const others = unratified.filter((other) => other !== waiting);
  putOpen(x, holder.org, { ...withUseCounted(exhausted), ...ratifiersOf(waiting), uses: waiting.uses }, others);
}
