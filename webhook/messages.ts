import type { Brake } from '../src/modules/emergency/types.ts';
import type { Proposal } from '../src/modules/proposals/types.ts';
import { boundDigest } from '../src/codec/change-digest.ts';
import { changeTitle } from '../src/codec/change-title.ts';
import { visibleText } from '../src/codec/visible-text.ts';
import { isEviction, hasRandomSuffix } from '../src/change/index.ts';
import type { ChangeAttestation, ChangeAttributes } from '../src/types/change.ts';
import { registry, type ErrorCode } from '../src/errors/registry.ts';
import { awaitsClaim } from '../src/governance/author.ts';
import { totalForPrograms, totalOf, type Total } from '../src/governance/progress/progress.ts';
import { stopText } from '../src/governance/progress/stop.ts';
import { progressText } from '../src/governance/progress/text.ts';
import type { AdmissionOutcome, Count, Outage, Warned } from '../src/ports/admission-ledger.ts';
import type { Answer, Cause } from './answer.ts';
import { reopeningCommands, reviewLines, standingLines } from './review-lines.ts';
import { exemptionHint } from './exemption-hint.ts';
import type { ReviewSubject } from './review/read-review.ts';
import { obstacleText, restrictionLines } from './window-lines.ts';

type Refused = Extract<AdmissionOutcome, { kind: 'refused' }>;
type Unknown = Extract<AdmissionOutcome, { kind: 'unknown' }>;

/** Reasons of metav1.Status; kubectl prints them in parentheses. */
const FORBIDDEN = 'Forbidden';
const UNAVAILABLE = 'ServiceUnavailable';
const TOO_MANY = 'TooManyRequests';

/** Refused by policy or votes: 403, so that no client retries. An eviction that waits for an earlier one gets 429: `kubectl drain` retries it every 5 s. */
export function refusedAnswer(
  { attributes, digest }: ChangeAttestation,
  outcome: Refused,
  passing?: string,
  hints: readonly string[] = [],
): Answer {
  const { code, proposal, counts, otherApproved, previous = null, binding, height, leaf } = outcome;
  // The approval of a stopped proposal does not become free again.
  const leaseMs = proposal?.stop === undefined ? outcome.leaseMs : null;
  const shownDigest = boundDigest(digest, binding ?? 'diff');
  const annotations = annotationsOf({ proposal: proposal?.id ?? null, digest: shownDigest, height, leaf });
  if (proposal === null) {
    const why = outcome.brake ? `is stopped: ${brakeText(outcome.brake)}` : 'is refused';
    const message = linesOf(
      `${changeTitle(attributes)} ${why} (${code}).`,
      registry[code].remedy,
      ...(outcome.brake ? [] : [...exemptionHint(attributes, null, leaf), ...hints]),
    );
    return refusal(403, FORBIDDEN, message, [cause(code, changeTitle(attributes), '')], {
      outcome: 'refused',
      annotations,
    });
  }
  const missing = counts.map((count) => ({ policy: count.policy, text: countText(totalOf(count.progress), count) }));
  const votes = progressText(
    proposal,
    counts.map(({ progress }) => progress),
  );
  const commands = commandsOf(proposal, attributes);
  const lapsed = lapseOf(previous);
  const lines = [
    `${changeTitle(attributes)} ${leaseMs === null ? (obstacleText(proposal, code) ?? headlineOf(proposal, counts)) : 'is approved once, and an earlier request uses the approval'} (${code}).`,
    [
      `proposal/${proposal.id} is ${proposal.state}`,
      ...missing.map(({ policy, text }) => `policy ${policy}: ${text}`),
    ].join('; '),
    `votes: ${votes}`,
    ...restrictionLines(proposal),
    ...(lapsed === null
      ? []
      : [
          `proposal/${lapsed.proposal} was approved for this change, but expired unused at ${new Date(lapsed.atMs).toISOString()}.`,
        ]),
    ...(previous === null ? [] : reviewLines(previous, false)),
    ...reviewLines(proposal, true),
    ...standingLines(proposal),
    ...(otherApproved === null ? [] : nearApprovalLines(otherApproved, outcome.differences)),
    ...(passing === undefined ? deletionWarning(proposal, attributes) : []),
    ...commands.map(({ who, command }) => `${who}: ${command}`),
    ...(isRepeatedOnly(proposal, attributes) ? ['after approval, run the same command again'] : []),
    ...(commands.length === 0 ? [freeText(leaseMs) ?? registry[code].remedy] : []),
    ...(passing === undefined || proposal.state !== 'OPEN' ? [] : [passing]),
    ...exemptionHint(attributes, proposal, leaf),
    ...(proposal.state === 'OPEN' ? hints : []),
  ];
  const causes = [
    cause(code, changeTitle(attributes), ''),
    cause('Proposal', String(proposal.id), 'proposal'),
    cause('State', proposal.state, 'state'),
    cause('Digest', shownDigest, 'digest'),
    ...counts.map((count) => cause('Missing', countText(totalForPrograms(count), count), `policy/${count.policy}`)),
    cause('Progress', votes, 'progress'),
    ...commands.map(({ command }) => cause('Command', command, 'command')),
    ...(lapsed === null ? [] : [cause('Lapsed', String(lapsed.proposal), 'lapsed')]),
    ...(leaseMs === null ? [] : [cause('FreeUntil', new Date(leaseMs).toISOString(), 'lease')]),
  ];
  const warning = `kubectl-chain: proposal/${proposal.id} is ${proposal.state}: ${missing.map(({ policy, text }) => `${policy}: ${text}`).join('; ')}`;
  const [status, reason] = leaseMs !== null && isEviction(attributes) ? [429, TOO_MANY] : [403, FORBIDDEN];
  return refusal(status, reason, linesOf(...lines), causes, { outcome: 'refused', annotations, warnings: [warning] });
}

function lapseOf(previous: Proposal | null): { readonly proposal: number; readonly atMs: number } | null {
  if (previous?.unused !== 'LAPSED' || previous.deadlineExecutionMs === null) return null;
  return { proposal: previous.id, atMs: previous.deadlineExecutionMs };
}

/** A name with a newline must not start a line that looks like ours. */
const linesOf = (...lines: readonly string[]): string => lines.map(visibleText).join('\n');

/** The webhooks cannot see whether a deletion is the first half of `kubectl replace --force`, or of a forced sync. */
function deletionWarning({ state, origin, changeCount }: Proposal, attributes: ChangeAttributes): readonly string[] {
  const { operation, group, resource, name } = attributes;
  // Refusals never gather two changes of one object; a member's proposal may contain the CREATE.
  const isAlone = origin === 'refusal' || changeCount === 1;
  if (operation !== 'DELETE' || state !== 'OPEN' || !isAlone || (resource === 'pods' && hasRandomSuffix(name)))
    return [];
  const object = `${resource}${group === '' ? '' : `.${group}`}/${name}`;
  return [
    `warning: this approves only the deletion: the object stays missing until another vote. To replace it, propose both steps instead: kubectl chain propose change -f FILE --recreate ${object}`,
  ];
}

const NAMED_PATHS_MAX = 8;
const NOTE_PATH = /\/metadata\/(annotations|labels)\//;

function nearApprovalLines(proposal: number, paths: readonly string[] | undefined): readonly string[] {
  const approved = `proposal/${proposal} is approved, but for a different change: kubectl chain show proposal/${proposal}`;
  if (paths === undefined) return [approved];
  if (paths.length === 0)
    return [approved, 'it has the same result, but its voters saw the difference to another object'];
  const named = paths.slice(0, NAMED_PATHS_MAX).map(visibleText);
  const more = paths.length > named.length ? ` and ${paths.length - named.length} more` : '';
  // Nobody should be advised to exclude an image. A `*` in a path would become a pattern.
  const mayBeStamps = more === '' && paths.every((path) => NOTE_PATH.test(path) && !path.includes('*'));
  const entry = `{operations: [UPDATE], paths: [${named.map((path) => JSON.stringify(path)).join(', ')}]}`;
  return [
    approved,
    `this request differs from it in ${named.join(', ')}${more}`,
    ...(mayBeStamps ? [`if a webhook or a controller writes this, add to spec.exclude of the policy: ${entry}`] : []),
  ];
}

export function brakeText({ org, reason, untilMs }: Brake): string {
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
      `kubectl-chain: policy ${policy} is in mode warn; if enforced, it would refuse ${changeTitle(attributes)} without ${plural(approvals, 'approval')}${approvers === undefined ? '' : ` (${approvers})`}`,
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

/** It is certain that nothing was recorded. */
export function unavailableAnswer(code: ErrorCode, outage?: Outage): Answer {
  const remedies = outage === undefined ? [registry[code].remedy] : outageLines(outage);
  const message = linesOf(`not recorded: the chain cannot decide at the moment (${code}).`, ...remedies);
  return refusal(503, UNAVAILABLE, message, [cause(code, 'not recorded', '')], { outcome: 'unavailable' });
}

/** The API server asks every webhook, so a ticket is recommended only while each has a node. */
function outageLines({ missing, missingHooks, hasTicket }: Outage): readonly string[] {
  const start = `Start the missing nodes: ${missing.join(', ')}. To check them: kubectl chain status`;
  if (!hasTicket) return [start];
  if (missingHooks.length === 0)
    return [start, 'With your ticket, you can make a change now: kubectl chain breakglass use'];
  const needed = missingHooks.map(({ name, orgs }) => `webhook ${name} (${orgs.join(' or ')})`);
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
      `kubectl-chain: ${changeTitle(attributes)} was admitted by ticket ${ticket}, without votes; the committee votes on it when the chain has a quorum again`,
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
    'cannot tell whether the Pod would be replaced: the API server did not return it. If this lasts, run kubectl chain check';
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
  const warning = `kubectl-chain: this release does not know ${named}, which the API server sends. An approval is valid only for the same value. Upgrade kubectl-chain`;
  return { ...answer, warnings: [...(answer.warnings ?? []), warning] };
}

export function plural(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

/**
 * The approval of an earlier request becomes free when the observers have confirmed that nothing was stored. An API server may store up to a minute after the
 * decision, so they check after 65 s.
 */
function freeText(leaseMs: number | null): string | undefined {
  if (leaseMs === null) return undefined;
  return `The API server may still store the earlier request. Run the command again in about 65 s: if nothing was stored, the approval is free again. It is free or used at the latest at ${new Date(leaseMs).toISOString()}.`;
}

function headlineOf(proposal: Proposal, counts: readonly Count[]): string {
  if (proposal.state === 'REJECTED') return 'was rejected';
  if (proposal.stop !== undefined) return `is no longer approved: proposal/${proposal.id} ${stopText(proposal.stop)}`;
  if (proposal.state === 'APPROVED') return 'is approved, but not for this request';
  if (proposal.state !== 'OPEN') return 'is not approved';
  const most = Math.max(0, ...counts.map(({ progress }) => progress.missing));
  // There are enough approvals, but the proposal still waits for something else.
  return most === 0 ? 'is not approved yet' : `needs ${plural(most, 'more approval')}`;
}

function countText({ given, needed }: Total, { missingOrgs }: Count): string {
  const required = missingOrgs.length === 0 ? '' : `, required: ${missingOrgs.join(', ')}`;
  return `${given} of ${plural(needed, 'approval')}${required}`;
}

/** After approval the user repeats the request. A tool that writes the time or a random name never sends the same request twice: then `kubectl chain apply` sends what was approved. */
export function commandsOf(
  proposal: Proposal,
  attributes: ChangeAttributes,
): readonly { who: string; command: string }[] {
  if (proposal.rejectedUntilMs !== undefined) return reopeningCommands(proposal, attributes);
  if (proposal.state !== 'OPEN') return [];
  if (isHelmRecord(attributes)) return [EXCLUDE_HELM_RECORDS];
  const when = sendingOf(attributes);
  return [
    ...(awaitsClaim(proposal) ? [{ who: 'the author', command: `kubectl chain claim ${proposal.id}` }] : []),
    {
      who: proposal.electors.length > 1 && proposal.roster === undefined ? 'other organisations' : 'voters',
      command: `kubectl chain approve ${proposal.id}`,
    },
    ...(when === undefined ? [] : [{ who: `after approval, ${when}`, command: `kubectl chain apply ${proposal.id}` }]),
  ];
}

function isRepeatedOnly({ state }: Proposal, attributes: ChangeAttributes): boolean {
  return state === 'OPEN' && !isHelmRecord(attributes) && sendingOf(attributes) === undefined;
}

/** Helm stores a release in Secrets (or ConfigMaps) with these names. They contain the time, so an approval never matches the next attempt. */
const HELM_RECORDS = 'sh.helm.release.v1.';
const EXCLUDE_HELM_RECORDS = {
  who: `Helm changes this record at each attempt, so no approval matches it; in the policy, exclude the names ${HELM_RECORDS}*`,
  command: 'kubectl chain propose policy -f FILE',
};

function isHelmRecord({ group, resource, name }: ChangeAttributes): boolean {
  return group === '' && ['secrets', 'configmaps'].includes(resource) && name.startsWith(HELM_RECORDS);
}

/** Fields that tools set to the current time. */
const TIME_FIELD = /(\/|~1)[A-Za-z]*(At|Time|Timestamp)$/;
/** Generated container name of `kubectl debug`. */
const RANDOM_NAME = /\[name=debugger-[a-z0-9]{5}\]/;

/** When to use `kubectl chain apply` instead of repeating the command; undefined if only repeating works. */
function sendingOf({ operation, group, resource, subresource, paths }: ChangeAttributes): string | undefined {
  const isToken = resource === 'serviceaccounts' && subresource === 'token';
  // Only the author has the values of a Secret.
  const isHidden =
    group === '' && resource === 'secrets' && paths.some((path) => path === '' || /^\/data\b/.test(path));
  if (operation === 'DELETE' || operation === 'CONNECT' || isToken || isHidden) return undefined;
  const made = paths.some((path) => TIME_FIELD.test(path))
    ? 'the time'
    : paths.some((path) => RANDOM_NAME.test(path))
      ? 'a random name'
      : undefined;
  return made === undefined
    ? 'run the same command again, or'
    : `instead of the same command (it writes ${made}, so each run is a different change)`;
}

interface Extras {
  readonly outcome: Answer['outcome'];
  readonly annotations?: Readonly<Record<string, string>>;
  readonly warnings?: readonly string[];
  readonly retryAfterSeconds?: number;
}

function refusal(code: number, reason: string, message: string, causes: readonly Cause[], extras: Extras): Answer {
  const { outcome, annotations, warnings, retryAfterSeconds } = extras;
  return {
    outcome,
    refusal: { code, reason, message, causes, ...(retryAfterSeconds === undefined ? {} : { retryAfterSeconds }) },
    ...(warnings === undefined ? {} : { warnings }),
    ...(annotations === undefined ? {} : { auditAnnotations: annotations }),
  };
}

function cause(reason: string, message: string, field: string): Cause {
  return { reason, message, field };
}

function annotationsOf(values: {
  proposal: number | null;
  digest: string;
  height: number | null;
  leaf: number | null;
}): Record<string, string> {
  const annotations: Record<string, string> = {};
  for (const [key, value] of Object.entries(values)) if (value !== null) annotations[key] = String(value);
  return annotations;
}
