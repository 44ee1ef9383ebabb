import { ChainError } from '../src/errors/chain-error.ts';
import type { AttestContext, ExclusionSettings, ControllerPrecondition } from '../src/change/index.ts';
import type { AdmissionLedger, OpenZoneLedger } from '../src/ports/admission-ledger.ts';
import type { RecordLedger } from '../src/ports/record-ledger.ts';
import type { HmacSha256, Sha256 } from '../src/ports/crypto.ts';
import type { ClusterId } from '../src/types/brand.ts';
import type { ChangeAttributes, EvictionFacts } from '../src/types/change.ts';
import type { OperatorWrites } from '../src/types/chain.ts';
import type { Confirmations } from './confirm/confirmations.ts';
import type { WebhookMetrics } from './metrics.ts';
import type { ReviewReader, ReviewSubject, Hook } from './review/read-review.ts';

export interface WebhookTls {
  /** Certificate and chain in PEM. */
  readonly key: string;
  readonly cert: string;
  /** PEM of the authority whose clients may call the webhook. */
  readonly clientCa?: string;
}

/** The part of a logger that is used; pino fits. It never gets requests or their content. */
export interface WebhookLogger {
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
  error(fields: object, message: string): void;
}

export interface WebhookLimits {
  /** Size of a whole request: an UPDATE of a built-in kind may reach 30 MB, because `<`, `>` and `&` are sent as six bytes each. */
  readonly bodyBytesMax: number;
  /** Bodies of all requests in progress together. */
  readonly bodiesBytesMax: number;
  /** From headers to the end of the body. */
  readonly bodyTimeoutMs: number;
  /** Requests in progress of all users; see load.ts. */
  readonly reviewsMax: number;
  /** Requests up to this size are parsed in the event loop. Larger ones would block it, so `reader` parses them. */
  readonly inlineBytesMax: number;
  readonly connectionsMax: number;
  /** Maximum number of connections that have not authenticated as the API server yet; a new one replaces the oldest. */
  readonly unauthenticatedConnectionsMax: number;
  /** Behind a failover all callers have the same address, and an API server with hundreds of simultaneous writes starts as many handshakes. */
  readonly unauthenticatedPerAddressMax: number;
  /** A probe sends a request each second. */
  readonly unauthenticatedIdleMs: number;
  /** From the first byte of a request to the end of its headers. */
  readonly headersTimeoutMs: number;
  /** An answer is sent at most this long after the request arrived, and at least 1.5 s before the caller's own timeout. */
  readonly answerTimeoutMs: number;
  /** The same for writes of the control plane: their webhook times out after 2 s. */
  readonly recordTimeoutMs: number;
  /** The API server closes idle connections after 90 s. It must close first: otherwise a request is sometimes lost. */
  readonly keepAliveTimeoutMs: number;
  /** An idle connection that the API server does not use first is closed after this time. The waves of a release follow each other sooner. */
  readonly spareIdleMs: number;
  /** How long close() waits for requests in progress. */
  readonly drainTimeoutMs: number;
}

/** The share of the memory that large bodies may use; the rest is for small ones, which are the great majority. */
export const largeBytesMax = (bytesMax: number): number => bytesMax - Math.floor(bytesMax / 4);

export const LIMITS_DEFAULT: WebhookLimits = {
  bodyBytesMax: 32 * 1024 * 1024,
  bodiesBytesMax: 128 * 1024 * 1024,
  bodyTimeoutMs: 5_000,
  reviewsMax: 512,
  inlineBytesMax: 64 * 1024,
  connectionsMax: 4_096,
  unauthenticatedConnectionsMax: 1_024,
  unauthenticatedPerAddressMax: 512,
  unauthenticatedIdleMs: 10_000,
  headersTimeoutMs: 5_000,
  answerTimeoutMs: 8_000,
  recordTimeoutMs: 1_500,
  keepAliveTimeoutMs: 120_000,
  spareIdleMs: 5_000,
  drainTimeoutMs: 10_000,
};

/** The replaceable part of the secret path: `SECRET.KEY`. The empty key stands for `SECRET` alone. */
export interface PathKeys {
  accepts(key: string): boolean;
  /** Waits briefly, in case this key is just being installed. It never rejects. */
  awaitKey(key: string): Promise<void>;
  /** When a key was last withdrawn, or will be, by `performance.now()`. */
  readonly retiredMs: number;
}

export interface WebhookOptions {
  readonly ledger: AdmissionLedger;
  /** Without it, the open route answers like the closed one. */
  readonly openZone?: OpenZoneLedger;
  readonly records: RecordLedger;
  readonly cluster: ClusterId;
  /** Name of the webhook group that this node answers for; only its own canary is refused. */
  readonly hookName: string;
  readonly sha256: Sha256;
  readonly hmacSha256: HmacSha256;
  readonly tls: WebhookTls;
  /** Last segment of the admission path; needed if the API server cannot present a client certificate. */
  readonly pathSecret?: string;
  /** Absent: the secret path has no key. */
  readonly pathKeys?: PathKeys;
  /** For a pod: `kubectl port-forward` arrives on the loopback address, whatever a NetworkPolicy says, and the API server never does. */
  readonly refusesLoopback?: boolean;
  /** Shared with the other nodes of the webhook. Without it, both calls of a request must reach this server. */
  readonly confirmations?: Confirmations;
  readonly exclusions?: Omit<ExclusionSettings, 'operators'>;
  /** The writes that the committee currently exempts for operators; for the record webhook also those that it has just revoked. */
  readonly operators?: (hook: Hook) => readonly OperatorWrites[];
  /** The policies in force. */
  readonly policies?: () => Required<AttestContext>['policies'];
  /** Whether the cluster proves that a write with a controller's name is not the work of that controller. False if this is unknown. May reject. */
  readonly isForged?: (precondition: ControllerPrecondition, of: ReviewSubject) => Promise<boolean>;
  /** Why this eviction would cost more than a restart; undefined if it would not. May reject. Absent: no eviction is free. */
  readonly evictionObstacle?: (eviction: ChangeAttributes, facts: EvictionFacts) => Promise<string | undefined>;
  /** Parses large requests outside of the event loop; without it, all are parsed in the event loop. */
  readonly reader?: ReviewReader;
  /** True while the API server should keep no connection to this node, although the node still answers. */
  readonly dropsIdleCallers?: () => boolean;
  /** For /readyz, which shows the reasons. */
  readonly ready: () => { readonly ready: boolean; readonly reasons: readonly string[] };
  /** True for a while after a vote has taken this node out of its webhook: callers of the gate are sent to another node. */
  readonly isLeaving?: () => boolean;
  readonly logger: WebhookLogger;
  readonly metrics?: WebhookMetrics;
  readonly limits?: Partial<WebhookLimits>;
}

/** Paths of the gate and of the record webhook. */
export const ADMISSION_PATH = '/admit';
export const RECORD_PATH = '/record';
export const CLIENT_COMMON_NAME = 'apiserver-webhook-client';
/** 128 bits in base64url. */
const PATH_SECRET_CHARS_MIN = 22;

/** Checks every limit. Throws WEBHOOK_OPTIONS. */
export function checkOptions(options: WebhookOptions): WebhookLimits {
  const limits = Object.freeze({ ...LIMITS_DEFAULT, ...options.limits });
  if (options.tls.clientCa === undefined && options.pathSecret === undefined) {
    throw problem('set a client CA or a secret path');
  }
  if (options.pathSecret !== undefined && !/^[A-Za-z0-9_-]*$/.test(options.pathSecret)) {
    throw problem('the secret path may contain only A-Z a-z 0-9 _ -');
  }
  if (options.pathSecret !== undefined && options.pathSecret.length < PATH_SECRET_CHARS_MIN) {
    throw problem(`the secret path must have at least ${PATH_SECRET_CHARS_MIN} characters`);
  }
  if (!/^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/.test(options.hookName))
    throw problem('the webhook name must be an RFC 1123 label');
  for (const [name, value] of Object.entries(limits)) {
    if (!Number.isSafeInteger(value) || value <= 0) throw problem(`${name} must be a positive integer`);
  }
  if (limits.bodyBytesMax > largeBytesMax(limits.bodiesBytesMax) && limits.bodyBytesMax > limits.inlineBytesMax)
    throw problem('bodyBytesMax must be at most three quarters of bodiesBytesMax');
  if (limits.bodiesBytesMax < limits.bodyBytesMax) throw problem('bodiesBytesMax must be at least bodyBytesMax');
  if (limits.keepAliveTimeoutMs <= 90_000)
    throw problem('keepAliveTimeoutMs must be above 90000, the idle timeout of the API server');
  return limits;
}

function problem(text: string): ChainError<'WEBHOOK_OPTIONS'> {
  return new ChainError('WEBHOOK_OPTIONS', { problem: text });
}
