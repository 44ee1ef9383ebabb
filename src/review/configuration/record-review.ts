import { recordOf, type VerifiedRecord } from '../../client/answer.ts';
import { changeTitle } from '../../codec/change-title.ts';
import { someOf } from '../../codec/english.ts';
import { uncheckedIf, when, type ChangeReview, type RecordReview } from './change-review.ts';
import type { ReviewContext } from './review-context.ts';
import { bodyOrReason } from '../records/bodies.ts';
import { describeRecords } from '../records/record.ts';
import type { ChainAccess } from '../sources.ts';

/** Undefined if the leaf at this index is that of a block. */
export async function recordAt({ reader }: ChainAccess, index: number): Promise<VerifiedRecord | undefined> {
  const [leaf] = await reader.leaves([index]);
  return leaf?.decoded.kind === 'transaction' ? recordOf(leaf) : undefined;
}

/** Who did what and when, with the diff if the user may read it. */
export async function reviewRecord(
  context: ReviewContext,
  index: number,
): Promise<RecordReview & Pick<ChangeReview, 'unchecked'>> {
  const record = await recordAt(context.sources, index);
  if (record === undefined) return { index, title: `record ${index} is the end of a block`, rows: [], unchecked: [] };
  const { payload } = record.transaction;
  const title = await recordTitle(context, record);
  if (payload.kind !== 'mutation') return { index, title, rows: [], unchecked: [] };
  const { rows, body } = await bodyOrReason(
    context.sources,
    await context.sources.requester(),
    payload.attestation,
    null,
  );
  const unchecked = uncheckedIf(body === undefined, 'content', `the content of record ${index} could not be read`);
  return { index, title, rows, unchecked };
}

export async function recordTitle({ sources }: ReviewContext, record: VerifiedRecord): Promise<string> {
  const [first, ...others] = await describeRecords(sources.reader, [record]);
  if (first === undefined) return `record ${record.index}`;
  const { type, operation, cluster, actor, time, decision, proposal, reason } = first;
  const what = operation === '' ? type : `${changeTitle(first)} on ${cluster}`;
  return [
    `record ${record.index}: ${someOf([what], 1, others.length + 1)} by ${actor} at ${time}`,
    decision,
    ...when(proposal !== null, `proposal/${proposal}`),
    ...when(reason !== '', `reason: ${reason}`),
  ].join(', ');
}
