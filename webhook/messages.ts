import { anyOf, counted } from '../src/codec/english.ts';
import type { Brake, PlannedBrake } from '../src/modules/emergency/types.ts';
import { changeTitle } from '../src/codec/change-title.ts';
import { visibleText } from '../src/codec/visible-text.ts';
import type { ChangeAttestation, ChangeAttributes } from '../src/types/change.ts';
import { registry, type ErrorCode } from '../src/errors/registry.ts';
import type { AdmissionOutcome, Outage, Warned } from '../src/ports/admission-ledger.ts';
import type { Answer, Cause } from './answer.ts';
import type { ReviewSubject } from './review/read-review.ts';

type Unknown = Extract<AdmissionOutcome, { kind: 'unknown' }>;

/** Reasons of metav1.Status; kubectl prints them in parentheses. */
export const FORBIDDEN = 'Forbidden';
const UNAVAILABLE = 'ServiceUnavailable';
export const TOO_MANY = 'TooManyRequests';

/** A name with a newline must not start a line that looks like ours. */
export const linesOf = (...lines: readonly string[]): string => lines.map(visibleText).join('\n');

export function brakeText(brake: Brake | PlannedBrake, isOneCompany = false): string {
  const { reason, untilMs } = brake;
  const org = 'id' in brake ? `the planned brake/${brake.id}` : isOneCompany ? brake.member : brake.org;
  return `${registry.GOVERNANCE_BRAKE.message({ org, until: new Date(untilMs).toISOString() })}: ${reason}`;
}

export function admittedAnswer(
  { attributes, digest }: ChangeAttestation,
  outcome: Extract<AdmissionOutcome, { kind: 'admitted' }>,
  warnedBy: readonly Warned[],
): Answer {
  const { proposal, height, leaf, tx } = outcome;
  return {
    outcome: warnedBy.length === 0 ? 'admitted' : 'warned',
    warnings: warningsOf(attributes, warnedBy),
    auditAnnotations: {
      ...annotationsOf({ proposal, digest: digest.diff, height, leaf }),
      // The record has no number yet.
      ...(leaf === null && { transaction: tx }),
    },
  };
}

/** Warnings of the policies in mode warn. */
export function warningsOf(attributes: ChangeAttributes, warnedBy: readonly Warned[]): readonly string[] {
  return warnedBy.map(
    ({ policy, approvals, approvers }) =>
      `kubectl-chain: policy ${policy} is in warn mode; if it were enforced, it would refuse ${changeTitle(attributes)} without ${counted(approvals, 'approval')}${approvers === undefined ? '' : ` (${approvers})`}`,
  );
}

/** The change was submitted and may still be recorded: the message never says "not recorded" and does not suggest a retry. */
export function unknownAnswer(attestation: ChangeAttestation, { code, tx }: Unknown): Answer {
  const message =
    `outcome unknown: ${visibleText(changeTitle(attestation.attributes))} was submitted, but the decision timed out (${code}).\n` +
    `The chain may have recorded it. transaction: ${tx}\n${registry[code].remedy}`;
  const causes = [cause(code, 'outcome unknown', ''), cause('Transaction', tx, 'transaction')];
  return refusal(503, UNAVAILABLE, message, causes, {
    outcome: 'unknown',
    annotations: { digest: attestation.digest.diff, transaction: tx },
    warnings: [`kubectl-chain: outcome unknown, transaction ${tx}`],
  });
}

/** The deadline passed before the ledger answered: whether the change was submitted is unknown. */
export function silentAnswer(attestation: ChangeAttestation | undefined, timeoutMs: number): Answer {
  const about = attestation === undefined ? 'the change' : changeTitle(attestation.attributes);
  const digest = attestation?.digest.diff;
  const message = `outcome unknown: no decision about ${visibleText(about)} within ${timeoutMs} ms (WEBHOOK_DEADLINE).\n${registry.WEBHOOK_DEADLINE.remedy}`;
  return refusal(503, UNAVAILABLE, message, [cause('WEBHOOK_DEADLINE', 'outcome unknown', '')], {
    outcome: 'unknown',
    ...(digest === undefined ? {} : { annotations: { digest } }),
  });
}

/** Of the confirming entry. It is the same for a refusal and for a request that nobody made, so a guess reveals nothing. */
export function unconfirmedAnswer(): Answer {
  const code = 'WEBHOOK_NOT_CONFIRMED';
  const message = `${registry[code].message({})} (${code}).\n${registry[code].remedy}`;
  return refusal(503, UNAVAILABLE, message, [cause(code, 'outcome unknown', '')], { outcome: 'unknown' });
}

/** It is certain that nothing was recorded. */
export function unavailableAnswer(code: ErrorCode, outage?: Outage): Answer {
  const remedies = outage === undefined ? [registry[code].remedy] : outageLines(outage);
  const message = linesOf(`not recorded: kubectl-chain cannot decide on changes at the moment (${code}).`, ...remedies);
  return refusal(503, UNAVAILABLE, message, [cause(code, 'not recorded', '')], { outcome: 'unavailable' });
}

/** The API server asks every webhook, so a ticket is recommended only while each has a node. */
function outageLines({ missing, missingHooks, hasTicket }: Outage): readonly string[] {
  const start = `Start the missing nodes: ${missing.join(', ')}. To check them: kubectl chain status`;
  if (!hasTicket) return [start];
  if (missingHooks.length === 0)
    return [start, 'With your ticket, you can make a change now: kubectl chain breakglass use'];
  const needed = missingHooks.map(({ name, orgs }) => `webhook ${name} (${anyOf(orgs)})`);
  return [start, `Your ticket works only once a node of ${needed.join(' and of ')} runs.`];
}

export function ticketAnswer(
  { attributes, digest }: ChangeAttestation,
  { ticket, problem }: Extract<AdmissionOutcome, { kind: 'ticket' }>,
): Answer {
  const code = 'GOVERNANCE_TICKET';
  if (problem !== null) return invalidAnswer(code, registry[code].message({ ticket, reason: problem }));
  return {
    outcome: 'admitted',
    warnings: [
      `kubectl-chain: ${changeTitle(attributes)} was admitted by ticket ${ticket}, without votes; it is put to a vote when the chain has a quorum again`,
    ],
    auditAnnotations: { digest: digest.diff, ticket },
  };
}

/** Clients retry after a second, up to ten times. */
export function overloadedAnswer(code: ErrorCode): Answer {
  const message = `not recorded: too many changes at once (${code}).\n${registry[code].remedy}`;
  return refusal(429, TOO_MANY, message, [cause(code, 'not recorded', '')], {
    outcome: 'overloaded',
    retryAfterSeconds: 1,
  });
}

/** 429, so that `kubectl drain` prints it and tries again. */
export function podUnreadAnswer(): Answer {
  const message =
    'cannot tell whether the Pod would be replaced after an eviction, because the API server did not return the Pod. If this keeps happening, run kubectl chain check';
  return refusal(429, TOO_MANY, message, [cause('CLUSTER_REQUEST', 'not recorded', '')], { outcome: 'unavailable' });
}

/** An invalid request, or an internal error: never allowed. Not 409, because kubectl apply retries it. */
export function invalidAnswer(code: ErrorCode, message: string): Answer {
  const { httpStatus, remedy } = registry[code];
  const status = httpStatus < 400 || httpStatus === 409 || httpStatus === 429 ? 400 : httpStatus;
  const reason = status >= 500 ? 'InternalError' : status === 403 ? FORBIDDEN : 'BadRequest';
  return refusal(status, reason, linesOf(`${message} (${code}).`, remedy), [cause(code, message, '')], {
    outcome: status >= 500 ? 'failed' : 'invalid',
  });
}

export function canaryAnswer(hookName: string): Answer {
  const message = registry.WEBHOOK_CANARY.message({ hook: hookName });
  return refusal(403, FORBIDDEN, message, [cause('WEBHOOK_CANARY', hookName, 'hook')], { outcome: 'canary' });
}

/** A write under the name of a controller that would not make it in the current state of the cluster. */
export function notOfControllerAnswer(subject: ReviewSubject): Answer {
  const code = 'WEBHOOK_NOT_OF_CONTROLLER';
  const message = linesOf(`${registry[code].message({ user: subject.user })} (${code}).`, registry[code].remedy);
  return refusal(403, FORBIDDEN, message, [cause(code, subject.user, '')], { outcome: 'refused' });
}

/** The same answer, which also says that the API server is newer than this binary. */
export function withUnknown(answer: Answer, fields: readonly string[] | undefined): Answer {
  if (fields === undefined || answer.outcome === 'excluded') return answer;
  const named = fields.join(', ').slice(0, 200);
  const warning = `kubectl-chain: the API server sent ${named}, which this release does not know. An approval only covers requests with the same value there. Upgrade kubectl-chain`;
  return { ...answer, warnings: [...(answer.warnings ?? []), warning] };
}

interface Extras {
  readonly outcome: Answer['outcome'];
  readonly annotations?: Readonly<Record<string, string>>;
  readonly warnings?: readonly string[];
  readonly retryAfterSeconds?: number;
}

export function refusal(
  code: number,
  reason: string,
  message: string,
  causes: readonly Cause[],
  extras: Extras,
): Answer {
  const { outcome, annotations, warnings, retryAfterSeconds } = extras;
  return {
    outcome,
    refusal: { code, reason, message, causes, ...(retryAfterSeconds === undefined ? {} : { retryAfterSeconds }) },
    ...(warnings === undefined ? {} : { warnings }),
    ...(annotations === undefined ? {} : { auditAnnotations: annotations }),
  };
}

export function cause(reason: string, message: string, field: string): Cause {
  return { reason, message, field };
}

export function annotationsOf(values: {
  proposal: number | null;
  digest: string;
  height: number | null;
  leaf: number | null;
}): Record<string, string> {
  const annotations: Record<string, string> = {};
  for (const [key, value] of Object.entries(values)) if (value !== null) annotations[key] = String(value);
  return annotations;
}
