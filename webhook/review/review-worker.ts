/**
 * The thread behind review-thread.ts: parses one large request at a time. It communicates only with review-thread.ts, and has a key only while it
 * processes a request.
 */
import { parentPort, workerData } from 'node:worker_threads';
import { deriveClusterKeys, type AttestContext, type ExclusionSettings } from '../../src/change/index.ts';
import { nativeBackend } from '../../src/crypto/index.ts';
import { isChainError } from '../../src/errors/chain-error.ts';
import type { ErrorCode } from '../../src/errors/registry.ts';
import type { ClusterId } from '../../src/types/brand.ts';
import type { OperatorWrites } from '../../src/types/chain.ts';
import { exclusionsOf, readReview, type Hook, type ReadReview } from './read-review.ts';

export interface ReviewWorkerData {
  readonly cluster: ClusterId;
  readonly exclusions: ExclusionSettings;
}

export interface ReviewJob {
  readonly bytes: Uint8Array;
  readonly hook: Hook;
  readonly key: Uint8Array | undefined;
  readonly operators: readonly OperatorWrites[];
  readonly appVersion: number;
  readonly policies: Required<AttestContext>['policies'];
}

/** Our own errors are sent as code and payload; for any other error, only the fact that there was one. */
export type ReviewReply =
  | { readonly ok: true; readonly review: ReadReview }
  | { readonly ok: false; readonly uid: string; readonly code: ErrorCode; readonly payload: unknown };

const { sha256, hmacSha256 } = nativeBackend;
const { cluster, exclusions: settings } = workerData as ReviewWorkerData;

parentPort?.on('message', ({ bytes, key, hook, operators, appVersion, policies }: ReviewJob) => {
  const keys = key === undefined ? undefined : deriveClusterKeys(key, sha256, hmacSha256);
  const attest = keys === undefined ? undefined : { cluster, keys, sha256, hmacSha256, appVersion, policies };
  const outcome = readReview(bytes, { hook, exclusions: exclusionsOf(hook, settings, operators), operators, attest });
  if (outcome.ok) {
    const body = outcome.review.change?.body;
    // No copy if the array covers the whole buffer.
    const isWhole = body?.buffer instanceof ArrayBuffer && body.byteLength === body.buffer.byteLength;
    parentPort?.postMessage(outcome satisfies ReviewReply, isWhole ? [body.buffer as ArrayBuffer] : []);
    return;
  }
  const { uid, error } = outcome;
  const told = isChainError(error) ? error : { code: 'WEBHOOK_INTERNAL' as const, payload: {} };
  parentPort?.postMessage({ ok: false, uid, code: told.code, payload: told.payload } satisfies ReviewReply);
});

parentPort?.postMessage('ready');
