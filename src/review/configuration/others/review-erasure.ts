import { openBody, textAt, type VerifiedBody } from '../../../change/index.ts';
import type { VerifiedRecord } from '../../../client/answer.ts';
import type { RecordQuery } from '../../../client/history.ts';
import { nativeBackend } from '../../../crypto/index.ts';
import { isChainError } from '../../../errors/chain-error.ts';
import { KEY, tombstoneKey } from '../../../execution/state-keys.ts';
import { amendmentKey } from '../../../modules/amendments/state-keys.ts';
import type { Amendment } from '../../../modules/amendments/types.ts';
import { auditKey } from '../../../schema/audit-keys.ts';
import type { ClusterId, Hash } from '../../../types/brand.ts';
import { resourceOfKind } from '../../../client/builtin-resources.ts';
import { uncheckedIf, when, withRemarks, type ChangeOf, type PartialReview } from '../change-review.ts';
import { compare } from '../comparison.ts';
import { recordTitle, reviewRecord } from '../record-review.ts';
import type { ReviewContext } from '../review-context.ts';
import { requestBody } from '../../records/bodies.ts';
import { reasonRow } from '../../diff/row.ts';
import { diffOf } from '../../diff/body-diff.ts';

export const ERASURE_WEAKENINGS = ['every node deletes this content permanently; the record and its proofs stay'];

/** An erasure names only the hash of a body. The body says which object it is about, and the history of that object has its record. */
export async function reviewErasure(context: ReviewContext, hash: Hash): Promise<PartialReview> {
  const isErased = (await context.document(tombstoneKey(hash))) !== undefined;
  const body = isErased ? 'BODY_ERASED: the committee voted to erase it' : await bodyWith(context, hash);
  const record = await recordWith(context, hash, typeof body === 'string' ? undefined : body);
  const rows = typeof body === 'string' ? [reasonRow(body)] : diffOf(body);
  const title = record === undefined ? `content ${hash}` : await recordTitle(context, record);
  return {
    known: record ? { record: record.index } : {},
    weakenings: ERASURE_WEAKENINGS,
    warnings: when(context.isPending && isErased, 'this content is already erased, so the whole proposal will fail'),
    unchecked: [
      ...uncheckedIf(
        record === undefined,
        'record',
        'no record with this content was found; its record may be old, or it may belong to a proposal',
      ),
      ...uncheckedIf(typeof body === 'string' && !isErased, 'content', 'the content to be erased could not be read'),
    ],
    notes: when(record !== undefined, `this also applies to every other record whose content has the hash ${hash}`),
    records: [{ index: record?.index ?? null, title, rows }],
  };
}

/** The content, or why it cannot be shown. */
async function bodyWith(context: ReviewContext, hash: Hash): Promise<VerifiedBody | string> {
  const requester = await context.sources.requester();
  if (requester === undefined) return 'BODY_UNAVAILABLE: only members may read it; use --key';
  try {
    return await requestBody(context.sources, requester, hash, (bytes) => openBody(bytes, hash, nativeBackend.sha256));
  } catch (error) {
    if (!isChainError(error)) throw error;
    return `BODY_UNAVAILABLE: ${error.message}`;
  }
}

async function recordWith(
  context: ReviewContext,
  hash: Hash,
  body: VerifiedBody | undefined,
): Promise<VerifiedRecord | undefined> {
  const clusters = (await context.document(KEY.clusters)) ?? [];
  const likely = body === undefined ? [] : clusters.map((cluster) => historyOf(cluster, body));
  for (const query of [...likely, { kind: 'mutation' }])
    for await (const record of context.earlierRecords(query)) {
      const { payload } = record.transaction;
      if (payload.kind === 'mutation' && payload.attestation.bodyHash === hash) return record;
    }
  return undefined;
}

function historyOf(cluster: ClusterId, { whole }: VerifiedBody): RecordQuery {
  const object = whole.new ?? whole.old ?? {};
  const group = textAt(object, 'apiVersion').replace(/\/?[^/]*$/, '');
  const { resource } = resourceOfKind(group, textAt(object, 'kind'));
  const [namespace, name] = [textAt(object, 'metadata', 'namespace'), textAt(object, 'metadata', 'name')];
  return { object: auditKey.object({ cluster, group, resource, namespace, name }) };
}

export async function reviewAmendment(
  context: ReviewContext,
  change: ChangeOf<'amendment-put'>,
): Promise<PartialReview> {
  const { record, action, text } = change;
  const review = await compare<Amendment>(context, change, {
    inForce: await context.document(amendmentKey(record)),
    after: { action, text, proposal: context.proposal?.id ?? 0 },
    async *candidates() {
      for await (const [earlier, proposal] of context.earlierChanges())
        if (earlier.type === 'amendment-put') yield { action: earlier.action, text: earlier.text, proposal };
    },
    shown: ({ proposal: _proposal, ...said }) => said,
    effects: () => ({ notes: ['readers see this next to the record; the record itself never changes'] }),
  });
  const { unchecked, ...amended } = await reviewRecord(context, record);
  return withRemarks({ ...review, records: [amended] }, { unchecked });
}
