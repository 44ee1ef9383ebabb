import type { ZoneName } from '../../src/change/index.ts';
import type { AdmissionLedger, OpenZoneLedger } from '../../src/ports/admission-ledger.ts';
import type { RecordLedger } from '../../src/ports/record-ledger.ts';
import type { Answer } from '../answer.ts';
import type { WebhookOptions } from '../options.ts';
import type { ReadReview } from '../review/read-review.ts';

/** Data that all steps share, created once. */
export interface StepContext {
  readonly ledger: AdmissionLedger;
  readonly openZone: OpenZoneLedger | undefined;
  readonly records: RecordLedger;
  readonly policies?: WebhookOptions['policies'];
  readonly evictionObstacle?: WebhookOptions['evictionObstacle'];
  readonly hookName: string;
  /** The entry of the webhook that the API server has called. */
  readonly route: ZoneName;
}

/** The state of one request during the steps. */
export interface ReviewState {
  readonly review: ReadReview;
  /** Deadline of the ledger's answer, in epoch milliseconds. */
  readonly deadlineMs: number;
}

/** Answers, or leaves the request to the next step. The last step always answers. */
export type Step = (state: ReviewState, context: StepContext) => Answer | undefined | Promise<Answer | undefined>;
