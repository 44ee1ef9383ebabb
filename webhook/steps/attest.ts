import { unavailableAnswer } from '../messages.ts';
import type { Step } from './step.ts';

/** Without the cluster key there is no commitment, so the chain can decide nothing. */
export const attest: Step = ({ review: { change } }) =>
  change === undefined ? unavailableAnswer('WEBHOOK_NO_CLUSTER_KEY') : undefined;

/** Server-side apply repeats its request every few minutes: if nothing changes, nothing is recorded. */
export const empty: Step = ({ review: { change } }) => (change?.empty === true ? { outcome: 'empty' } : undefined);
