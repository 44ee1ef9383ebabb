import { recordOf, type VerifiedRecord } from '../../client/answer.ts';
import { changeTitle } from '../../codec/change-title.ts';
import { someOf } from '../../codec/english.ts';
import { when, type RecordReview } from './change-review.ts';
import type { ReviewContext } from './review-context.ts';
import { diffOrReason } from '../records/bodies.ts';
import { describeRecords } from '../records/record.ts';
import { printable } from '../../text/printable.ts';

/** Undefined if the leaf at this index is that of a block. */
export async function recordAt({ session }: ReviewContext, index: number): Promise<VerifiedRecord | undefined> {
  const [leaf] = await session.reader.leaves([index]);
  return leaf?.decoded.kind === 'transaction' ? recordOf(leaf) : undefined;
}

/** Who did what and when, with the diff if the user may read it. */
export async function reviewRecord(context: ReviewContext, index: number): Promise<RecordReview> {
  const record = await recordAt(context, index);
  if (record === undefined) return { index, title: `record ${index} is the end of a block`, diff: [] };
  const { payload } = record.transaction;
  const title = await recordTitle(context, record);
  if (payload.kind !== 'mutation') return { index, title, diff: [] };
  const { diff, reason } = await diffOrReason(
    context.session,
    await context.session.requester(),
    payload.attestation,
    null,
  );
  return { index, title, diff: diff ?? [`(${printable(reason)})`] };
}

export async function recordTitle({ session }: ReviewContext, record: VerifiedRecord): Promise<string> {
  const [first, ...others] = await describeRecords(session.reader, [record]);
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
