import { LAST_APPLIED_PATH } from '../../src/change/index.ts';
import { recordChange } from '../record.ts';
import type { Step } from './step.ts';

/**
 * Server-side apply repeats its request every few minutes: if nothing changes, nothing is recorded. A new last-applied-configuration alone goes to the
 * spool: a decision would ask for a vote on an empty diff, or make the rest of the object look admitted.
 */
export const empty: Step = ({ review: { change }, deadlineMs }, { records }) => {
  if (change?.empty !== true) return undefined;
  if (change.dryRun || change.lastApplied === undefined) return { outcome: 'empty' };
  const attributes = { ...change.attestation.attributes, paths: [LAST_APPLIED_PATH] };
  const annotated = { ...change, attestation: { ...change.attestation, attributes } };
  // The spool puts its losses on the log.
  return recordChange(annotated, [], deadlineMs, records).catch(() => ({ outcome: 'lost' }) as const);
};
