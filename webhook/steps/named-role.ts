import { recordChange } from '../record.ts';
import type { Step } from './step.ts';

/**
 * The API server asks about a named scheduler or autoscaler until a cluster administrator has updated the gate. Pods
 * must not wait for that, so the write is recorded and allowed here.
 */
export const namedRole: Step = ({ review: { isOfRole, change }, deadlineMs }, { records }) =>
  isOfRole && change !== undefined ? recordChange(change, [], deadlineMs, records) : undefined;
