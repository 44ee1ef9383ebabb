import type { ClusterId, OrgId } from '../../types/brand.ts';
import type { AttestedContent, ObjectPlace } from '../../types/change.ts';
import type { NodePayload } from '../../types/payload-base.ts';

/** For one observer, policy and cluster. It bounds the state that a lying observer can fill. */
export const BASELINE_OBJECTS_MAX = 20_000;
export const REPORT_OBJECTS_MAX = 200;

/** The vote by which a policy adopts. Stored under `adoption/<policy>`, unless it is the genesis. */
export interface Adoption {
  readonly policy: string;
  /** 0 for the genesis. */
  readonly proposal: number;
  /** Where the proposal opened; -1 for the genesis. */
  readonly leaf: number;
}

export interface BaselineObject extends Omit<ObjectPlace, 'cluster'>, AttestedContent {}

/** An observer's first report states only its revision, for the voters. The objects follow once the policy is enforced. */
export interface BaselineReportPayload extends NodePayload, Omit<Adoption, 'leaf'> {
  readonly kind: 'baseline-report';
  readonly cluster: ClusterId;
  /** The resourceVersion of its last list: it attests no later content. */
  readonly revision: string;
  /** How many objects it listed, and how many of these it has attested or left out with this report. */
  readonly listed: number;
  readonly handled: number;
  readonly objects: readonly BaselineObject[];
}

export interface ObserverProgress extends Pick<BaselineReportPayload, 'revision' | 'listed' | 'handled'> {
  readonly org: OrgId;
}

/** Stored under `baseline/<cluster>/<policy>/<proposal>`. */
export interface BaselineProgress {
  readonly observers: readonly ObserverProgress[];
  readonly adopted: number;
}

declare module '../../types/transaction.ts' {
  interface Payloads {
    'baseline-report': BaselineReportPayload;
  }
}
