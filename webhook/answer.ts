import { visibleLines, visibleText } from '../src/codec/visible-text.ts';
import type { ReviewOutcome } from './metrics.ts';
import type { Status } from '../src/types/kubernetes.ts';

/** One entry of status.details.causes, for API clients: `field` names the value in `message`. */
export interface Cause {
  readonly reason: string;
  readonly message: string;
  readonly field: string;
}

/** The answer to the API server, before it is encoded as an AdmissionReview. */
export interface Answer {
  readonly outcome: ReviewOutcome;
  /** Absent: allowed. */
  readonly refusal?: {
    readonly code: number;
    readonly reason: string;
    readonly message: string;
    readonly causes: readonly Cause[];
    /** With this field, clients retry automatically and print nothing. */
    readonly retryAfterSeconds?: number;
  };
  readonly warnings?: readonly string[];
  readonly auditAnnotations?: Readonly<Record<string, string>>;
}

/** An answer, and the uid of the request that it is for. */
export interface Answered {
  readonly uid: string;
  readonly answer: Answer;
  /** The request has a uid that the API server has just drawn. */
  readonly isUnguessable?: boolean;
  /** The API server stores at most one of all requests that are identical to this one. */
  readonly isOfOneVersion?: boolean;
}

/** Handles the request bodies of one path of the webhook. */
export interface ReviewHook {
  /** Answers by `answerByMs` (epoch). Throws a coded error if no AdmissionReview can answer the request. The caller must not use the bytes afterwards. */
  answer(bytes: Uint8Array<ArrayBuffer>, answerByMs: number): Promise<Answered>;
}

/** If all warnings together exceed 4,096 characters, the API server cuts each to 256. */
const WARNINGS_CHARS_MAX = 4_000;
/** Values of audit annotations and messages are names, numbers and hashes. */
const MESSAGE_CHARS_MAX = 8_000;

/** The response; `uid` is that of the request. */
export function admissionReview(uid: string, answer: Answer): object {
  const { outcome, refusal, auditAnnotations } = answer;
  const warnings = fitWarnings(answer.warnings ?? []);
  return {
    apiVersion: 'admission.k8s.io/v1',
    kind: 'AdmissionReview',
    response: {
      uid,
      allowed: refusal === undefined,
      ...(refusal === undefined ? {} : { status: statusOf(refusal) }),
      ...(warnings.length === 0 ? {} : { warnings }),
      // Every answer has one: an audit event without it shows that the API server did not call the webhook.
      auditAnnotations: { outcome, ...auditAnnotations },
    },
  };
}

/** kubectl prints the message and the causes as they are, and both contain names and reasons that other people chose. */
function statusOf(refusal: NonNullable<Answer['refusal']>): Status {
  const { code, reason, message, causes, retryAfterSeconds } = refusal;
  return {
    status: 'Failure',
    code,
    reason,
    message: visibleLines(message).slice(0, MESSAGE_CHARS_MAX).toWellFormed(),
    details: {
      causes: causes.map((cause) => ({ ...cause, message: visibleText(cause.message) })),
      ...(retryAfterSeconds === undefined ? {} : { retryAfterSeconds }),
    },
  };
}

/** The API server silently drops warnings with a newline or tab, and merges duplicates. */
function fitWarnings(warnings: readonly string[]): readonly string[] {
  const fitting: string[] = [];
  let left = WARNINGS_CHARS_MAX;
  for (const warning of warnings) {
    const text = visibleText(warning.replace(/[\t\n\r]+/g, ' '))
      .slice(0, left)
      .toWellFormed();
    if (text !== '') fitting.push(text);
    left -= text.length;
  }
  return fitting;
}
