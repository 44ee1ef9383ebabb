/** Finds the votes that a change without votes has overridden. */
import { currentVotes } from '../../governance/progress/later-votes.ts';
import type { LoggedRecord } from '../../client/log-range.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { previousLeaf } from '../../ledger/audit-index.ts';
import { partsOf } from '../../modules/proposals/release.ts';
import { objectHash } from '../../modules/proposals/review-hashes.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import { auditKey } from '../../schema/audit-keys.ts';
import type { ChangeAttestation } from '../../types/change.ts';
import { describeRejection, isObjection, quotedReason, rejectionLines, wasRejected } from './rejections.ts';

/** As long as a rejection stands in the chain. */
export const OBJECTION_MS = 7 * 86_400_000;
/** Of the object's earlier records, so many are searched for refusals. */
const STEPS_MAX = 100;

type Subject = Pick<LoggedRecord, 'index' | 'leaf' | 'transaction'>;

/** `object`: the audit key of the object whose history is being read. */
interface Records {
  record(index: number, object?: string): Promise<Subject>;
}

type Overlap = 'this change' | 'a change of this object';

export const isOpposed = (proposal: Proposal): boolean =>
  proposal.kind === 'change' && currentVotes(proposal).some(isObjection);

/** A line for each recent ballot against this change, or against another one of its object, whether or not it ended the proposal. Only then is it a rejection. */
export async function objectionsTo(
  source: Records,
  record: Subject,
  timeMs: number,
  opposed: Iterable<Proposal>,
): Promise<readonly string[]> {
  const { payload } = record.transaction;
  if (payload.kind !== 'mutation') return [];
  const { attestation } = payload;
  const recent = [...opposed]
    .map((one) => ({
      ...one,
      // As of the record, so that a later ballot does not change what a report says.
      isRejected: wasRejected(one) && currentVotes(one).every(({ leaf }) => leaf < record.index),
      laterVotes: [],
      votes: [...one.votes, ...(one.laterVotes ?? [])].filter(
        (vote) => isObjection(vote) && vote.leaf < record.index && vote.atMs > timeMs - OBJECTION_MS,
      ),
    }))
    .filter(({ cluster, votes }) => cluster === attestation.attributes.cluster && votes.length > 0)
    .toSorted((a, b) => a.id - b.id);
  const refused = await refusalsBefore(source, record, attestation, recent);
  const lines: string[] = [];
  for (const proposal of recent) {
    const overlap = (await proposedOverlap(source, proposal, attestation)) ?? refused.get(proposal.id);
    if (overlap === undefined) continue;
    const against = describeRejection(proposal);
    if (proposal.isRejected)
      lines.push(...rejectionLines(against).map((line) => `${overlap} had been rejected in ${line}`));
    else
      for (const { org, member, reason } of against.votes)
        lines.push(
          `${org}/${member} had voted against ${overlap} in proposal/${proposal.id}, without stopping it: ${quotedReason(reason)}`,
        );
  }
  return lines;
}

async function proposedOverlap(
  source: Records,
  { origin, openedLeaf }: Proposal,
  { attributes, digest }: ChangeAttestation,
): Promise<Overlap | undefined> {
  const payload = origin === 'propose' ? (await source.record(openedLeaf)).transaction.payload : undefined;
  if (payload?.kind !== 'proposal') return undefined;
  const {
    digests = [],
    targets = [],
    reviews = [],
  } = partsOf(payload).find((one) => one.cluster === attributes.cluster) ?? {};
  if (Object.values(digest).some((one) => digests.includes(one))) return 'this change';
  const object = objectHash(nativeBackend.sha256, attributes);
  const isNamed = [...targets, ...reviews].some((one) => typeof one !== 'string' && one.object === object);
  return isNamed ? 'a change of this object' : undefined;
}

/** By proposal. One that refusals have opened lists its changes in no record, but each refusal is in the history of its object. */
async function refusalsBefore(
  source: Records,
  record: Subject,
  { attributes, digest }: ChangeAttestation,
  proposals: readonly Proposal[],
): Promise<ReadonlyMap<number | null, Overlap>> {
  const found = new Map<number | null, Overlap>();
  const object = auditKey.object(attributes);
  const first = Math.min(...proposals.flatMap(({ origin, openedLeaf }) => (origin === 'refusal' ? [openedLeaf] : [])));
  let step = record;
  for (let steps = 0; steps < STEPS_MAX; steps++) {
    const index = previousLeaf(step.transaction.payload, step.leaf.prev, 'object', object);
    if (index === null || index < first) break;
    step = await source.record(index, object);
    const [{ payload }, { decision, proposal }] = [step.transaction, step.leaf.result];
    if (payload.kind !== 'mutation' || decision !== 'REFUSED' || found.get(proposal) === 'this change') continue;
    const other = payload.attestation.digest;
    const isSame = other.diff === digest.diff || (digest.result !== undefined && other.result === digest.result);
    found.set(proposal, isSame ? 'this change' : 'a change of this object');
  }
  return found;
}
