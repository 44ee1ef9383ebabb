import type { ClusterId, LeafIndex, ValidatorId } from '../../types/brand.ts';
import type { NodePayload } from '../../types/payload-base.ts';

/**
 * What an observer knows about the open zone. `proven`: every webhook refuses its canary. `unproven`: one does not, or the observer did not run.
 * `closed`: the installed gate has no open zone.
 */
export const CANARY_STATES = ['proven', 'unproven', 'closed'] as const;
export type CanaryState = (typeof CANARY_STATES)[number];

/** Of one report, and of one observer in the state. */
export const TRANSITIONS_MAX = 32;

export interface Transition {
  /** By the observer's clock. */
  readonly atMs: number;
  readonly state: CanaryState;
}

/** One observer's states over time. */
export interface CanaryTimeline {
  /** Oldest first. */
  readonly transitions: readonly Transition[];
  /** The last state is known to have lasted until then. */
  readonly throughMs: number;
}

/** Stored under `canaries/<cluster>/<org>`, with the first and the newest transitions. */
export interface LoggedTimeline extends CanaryTimeline {
  /** The last report that was not a punctual heartbeat. These reports form a linked list, which has all transitions. */
  readonly leaf: LeafIndex;
}

/** Continues the timeline of an observer. Without transitions it is a heartbeat. */
export interface CanaryReportPayload extends NodePayload, CanaryTimeline {
  readonly kind: 'canary-report';
  readonly cluster: ClusterId;
  /** Where the logged timeline ends; null in the first report. */
  readonly previous: Pick<LoggedTimeline, 'leaf' | 'throughMs'> | null;
}

export const LOSS_REASON_MAX = 500;
export const LOSS_REASON_RULE = `must say why, in at most ${LOSS_REASON_MAX} characters`;
/** A text that begins with a hyphen is the next flag of a command that lacks its reason. */
export const isLossReason = (text: string): boolean => /^\s*[^\s-]/.test(text) && text.length <= LOSS_REASON_MAX;

/** A node's word that the chain was restored from a backup, and its later blocks given up. The newest is stored under `loss-claim/<node>`. */
export interface LossClaim {
  /** The last block that was kept, and its time. */
  readonly height: number;
  readonly sinceMs: number;
  /** The time of the restore. */
  readonly untilMs: number;
  readonly reason: string;
}

export interface DataLossPayload extends NodePayload, LossClaim {
  readonly kind: 'data-loss';
}

/** What f + 1 validators claim. `losses` has the list of all. */
export interface DataLoss extends LossClaim {
  readonly nodes: readonly ValidatorId[];
  /** The claim that completed it. */
  readonly record: LeafIndex;
}

declare module '../../types/transaction.ts' {
  interface Payloads {
    'canary-report': CanaryReportPayload;
    'data-loss': DataLossPayload;
  }
}
