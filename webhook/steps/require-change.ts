import { unavailableAnswer } from '../messages.ts';
import type { Step } from './step.ts';

/** Without the cluster key there is no commitment, so the chain can decide nothing. */
export const requireChange: Step = ({ review: { change } }) =>
  change === undefined ? unavailableAnswer('WEBHOOK_NO_CLUSTER_KEY') : undefined;
