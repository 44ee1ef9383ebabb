import type { Session } from '../chain/session.ts';
import type { PredictedRequest } from './canonical.ts';
import type { HelmPrediction } from './helm-aftermath.ts';

/** The requests that somebody wants to make in one cluster. */
export interface ClusterRequests {
  readonly session: Session;
  readonly requests: readonly PredictedRequest[];
  readonly helm?: HelmPrediction;
  /** The chart made up values that exist only in this process. */
  readonly hasGeneratedValues?: boolean;
  /** Throws if the tool would fail after the vote. It takes time, so it runs only for a new proposal. */
  readonly rehearse?: () => Promise<void>;
}
