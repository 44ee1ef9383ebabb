import type { VerifiedRecord } from '../../client/answer.ts';
import type { ChainReader } from '../../client/reader.ts';
import { boundDigest, digestName } from '../../codec/change-digest.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { clusterKey, KEY } from '../../execution/state-keys.ts';
import { basisOf } from '../../governance/basis.ts';
import { changesOf } from '../../modules/proposals/details.ts';
import type { ChangeUse, Proposal, ProposalDetails } from '../../modules/proposals/types.ts';
import { auditKey } from '../../schema/audit-keys.ts';
import type { ChangeAttestation, ChangeAttributes } from '../../types/change.ts';
import { isSeenStored, persistedOf } from '../records/record.ts';

/** Tools repeat an approved result as often as they like, so the search ends after this many records. */
const SEARCHED_MAX = 10_000;
const RECORDS_PER_PAGE = 500;

/** What became of the approval of one change. */
export interface Use {
  /** UNKNOWN: the proposal has left the state, and the records that the nodes show do not explain its counts. */
  readonly state: ChangeUse['state'] | 'UNKNOWN';
  readonly decision: number | null;
  readonly persistedBy: readonly string[];
  readonly notPersistedBy: readonly string[];
}

const UNKNOWN: Use = { state: 'UNKNOWN', decision: null, persistedBy: [], notPersistedBy: [] };

/**
 * The uses of a proposal leave the state with it, and the archive proves only how many changes were executed or uncertain. The log says which ones.
 * A node could omit records, so they count only if they add up to these numbers.
 */
export async function archivedUses(
  reader: ChainReader,
  proposal: Proposal,
  details: ProposalDetails,
): Promise<readonly (Use | undefined)[]> {
  const { executed, uncertain, changeCount } = proposal;
  const { values } = await reader.state([KEY.validators, clusterKey(proposal.cluster)]);
  const admitted = (await admissionsOf(reader, proposal.id))
    .map((one) => ({ ...one, ...persistedOf(one.record, values) }))
    .filter(({ persisted }) => persisted !== false);
  const byTarget = Map.groupBy(admitted, ({ attestation }) => targetOf(attestation.attributes));
  const found = changesOf(details, nativeBackend.sha256).map(({ attributes, digest, binding }): Use | undefined => {
    const all = byTarget.get(targetOf(attributes)) ?? [];
    const same = all.filter(
      ({ attestation }) => boundDigest(attestation.digest, binding) === boundDigest(digest, binding),
    );
    // Another request, with another digest, may lead to an approved result.
    const candidates = same.length > 0 || binding !== 'result' ? same : all;
    const first = candidates.find(({ record }) => isSeenStored(record, values));
    const { record, persistedBy = [], notPersistedBy = [] } = first ?? candidates[0] ?? {};
    if (record === undefined) return undefined;
    const isExecuted = uncertain === 0 || (executed > 0 && first !== undefined);
    return { state: isExecuted ? 'EXECUTED' : 'UNCERTAIN', decision: record.index, persistedBy, notPersistedBy };
  });
  const count = (state: Use['state']): number => found.filter((use) => use?.state === state).length;
  if (count('EXECUTED') === executed && count('UNCERTAIN') === uncertain) return found;
  const state = executed === changeCount ? 'EXECUTED' : uncertain === changeCount ? 'UNCERTAIN' : 'UNKNOWN';
  return found.map((use) => ({ ...(use ?? UNKNOWN), state }));
}

const targetOf = (attributes: ChangeAttributes): string =>
  `${auditKey.object({ ...attributes, name: digestName(attributes) })} ${attributes.operation === 'DELETE'}`;

interface Admission {
  readonly record: VerifiedRecord;
  readonly attestation: ChangeAttestation;
}

/** The records that may be first uses, oldest first. */
async function admissionsOf(reader: ChainReader, id: number): Promise<readonly Admission[]> {
  const found: Admission[] = [];
  let before: number | null | undefined;
  for (let read = 0; before !== null && read < SEARCHED_MAX; read += RECORDS_PER_PAGE) {
    const { records, next } = await reader.records({
      proposal: String(id),
      limit: String(RECORDS_PER_PAGE),
      ...(before !== undefined && { before: String(before) }),
    });
    for (const record of records) {
      const { payload } = record.transaction;
      if (payload.kind === 'mutation' && basisOf(record).kind === 'approval')
        found.push({ record, attestation: payload.attestation });
    }
    before = next;
  }
  return found.toReversed();
}
