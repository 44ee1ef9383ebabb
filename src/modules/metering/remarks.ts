import type { OrgId } from '../../types/brand.ts';
import type { ConfigChanges } from '../../types/config-change.ts';
import type { Correction, DisputePayload, Meter, Remarks } from './types.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { checkRole, organisation } from '../../execution/active-config.ts';
import { invalidConfig } from '../../execution/config-refusal.ts';
import { done, type Execution, type Outcome } from '../../execution/execution.ts';
import { DAY_MS, periodName } from './calendar.ts';
import { millionths, smallestUnit } from './money.ts';
import { meterKey, remarksKey, statementKey } from './state-keys.ts';
import { partiesOf, scheduleOf, tariffAt } from './tariff.ts';

export const DISPUTE_MS = 14 * DAY_MS;
/** For one statement. Counted for each organisation, so that none can use up the room of another. */
export const DISPUTES_PER_ORG_MAX = 20;
/** Of one statement, and in one statement. */
export const CORRECTIONS_MAX = 100;
export const NO_REMARKS: Remarks = { disputes: [], corrections: [] };

/** Throws GOVERNANCE_ROLE, METERING_DISPUTE. */
export function executeDispute(x: Execution, { org, member, cluster, period, line, reason }: DisputePayload): Outcome {
  const refuse = (why: string): ChainError => new ChainError('METERING_DISPUTE', { reason: why });
  checkRole(x.docs, org, member, 'member');
  const statement = x.docs.get(statementKey(cluster, period));
  if (statement === undefined) throw refuse(`cluster ${cluster} has no statement for ${period}`);
  const disputed = statement.lines[line - 1];
  if (disputed === undefined) throw refuse(`the statement has only ${statement.lines.length} lines`);
  if (disputed.payer !== org && disputed.provider !== org)
    throw refuse(`it is a charge between ${disputed.payer} and ${disputed.provider}, and does not involve ${org}`);
  if (x.timeMs > statement.issuedMs + DISPUTE_MS) throw refuse('the statement is older than 14 days');
  const remarks = x.docs.get(remarksKey(cluster, period)) ?? NO_REMARKS;
  const own = remarks.disputes.filter((dispute) => dispute.org === org);
  if (own.some((dispute) => dispute.line === line)) throw refuse(`${org} has already disputed it`);
  if (own.length >= DISPUTES_PER_ORG_MAX)
    throw refuse(`${org} has already disputed ${own.length} lines of this statement, which is the limit`);
  const disputes = [...remarks.disputes, { line, org, member, reason, atMs: x.timeMs }];
  x.docs.put(remarksKey(cluster, period), { ...remarks, disputes });
  return done();
}

export const loserOf = ({ payer, provider, amount }: Correction): OrgId => (amount.startsWith('-') ? provider : payer);

/** The line goes into the statement of the open period. The corrected statement only gets a remark. */
export function putCorrection(
  x: Execution,
  { type, cluster, correction }: ConfigChanges['correction-put'],
  proposal: number,
): void {
  const refuse = (why: string): ChainError => invalidConfig(type, why);
  const { period, payer, provider, amount, currency, reason } = correction;
  const statement = x.docs.get(statementKey(cluster, period));
  if (statement === undefined) throw refuse(`cluster ${cluster} has no statement for ${period}`);
  const parties = [...partiesOf(statement.tariff), ...statement.positions.map(({ org }) => org)];
  const stranger = [payer, provider].find((org) => !parties.includes(org) && organisation(x.docs, org) === undefined);
  if (stranger !== undefined) throw refuse(`there is no organisation ${stranger}`);
  if (payer === provider) throw refuse('payer and provider are the same');
  if (organisation(x.docs, loserOf(correction)) === undefined)
    throw refuse(`${loserOf(correction)} would lose money by this correction, but has left the chain`);

  const meter = x.docs.get(meterKey(cluster)) as Meter;
  const { open } = meter;
  // The tariff of a period that has not begun, and with it the currency, can still change.
  if (open === null || open.fromMs > x.timeMs)
    throw refuse('no billing period is running, so there is no next statement to carry the correction');
  const next = tariffAt(scheduleOf(x.docs, cluster), open.fromMs)?.tariff;
  if (next?.currency !== currency) throw refuse(`the next statement is in ${next?.currency}, not in ${currency}`);
  if (millionths(amount) === 0n || millionths(amount) % smallestUnit(next.decimals) !== 0n)
    throw refuse(`the amount must not be 0, and may have at most ${next.decimals} decimals`);

  const remarks = x.docs.get(remarksKey(cluster, period)) ?? NO_REMARKS;
  const twin = remarks.corrections.find(
    (other) =>
      other.payer === payer &&
      other.provider === provider &&
      other.reason === reason &&
      millionths(other.amount) === millionths(amount),
  );
  if (twin !== undefined) throw refuse(`proposal/${twin.proposal} has already made the same correction`);
  if (Math.max(remarks.corrections.length, open.corrections.length) >= CORRECTIONS_MAX)
    throw refuse(`a statement may have at most ${CORRECTIONS_MAX} corrections`);
  const voted = { ...correction, proposal };
  const corrections = [...remarks.corrections, { ...voted, billedIn: periodName(next, open.fromMs) }];
  x.docs.put(remarksKey(cluster, period), { ...remarks, corrections });
  const corrected = { ...open, corrections: [...open.corrections, voted] };
  x.docs.put(meterKey(cluster), { ...meter, open: corrected });
}
