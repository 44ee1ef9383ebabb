/** Finds the bodies that proposals and records name. */
import { fromBase64, parseJson, utf8Decode } from '../../codec/index.ts';
import type { NodeDatabase } from '../../db/index.ts';
import { decodeArchived, verifyArchived } from '../../ledger/archive.ts';
import { decodeLeaf } from '../../ledger/leaf.ts';
import { decodeDetails } from '../../modules/proposals/details.ts';
import { proposalKey } from '../../modules/proposals/state-keys.ts';
import type { DetailedChange, Proposal } from '../../modules/proposals/types.ts';
import type { Sha256 } from '../../ports/crypto.ts';
import type { Hash } from '../../types/brand.ts';
import type { Leaf } from '../../types/leaf.ts';
import { recordAt } from '../../views/stored-leaf.ts';

export type Log = Pick<NodeDatabase, 'index' | 'readLeaf' | 'archived'>;

const BODY_HASH = /(?<="bodyHash":")[0-9a-f]{64}/g;
const ANY_HASH = /(?<=")[0-9a-f]{64}(?=")/g;

/** The bodies of the changes in a record of any kind, and the snapshots in a finding. */
export function bodiesOfRecord({ tx }: Leaf): readonly Hash[] {
  const payload = utf8Decode(fromBase64(tx.payload));
  return (payload.match(payload.includes('"snapshots":') ? ANY_HASH : BODY_HASH) ?? []) as Hash[];
}

/** The bodies of a proposal's changes, and of the refusals that led to it. The two can differ in the fields that a change leaves as they are. */
export function bodiesOfProposal(
  log: Log,
  { id }: Proposal,
  details: Uint8Array | undefined,
  isWanted: (change: DetailedChange) => boolean = () => true,
): readonly Hash[] {
  const records = log.index('proposal', String(id), { limit: Infinity }).flatMap((leaf) => recordAt(log, leaf) ?? []);
  const listed = details === undefined ? [] : listedIn(details).filter(isWanted);
  return [...records.flatMap(bodiesOfRecord), ...listed.map(({ bodyHash }) => bodyHash)];
}

function listedIn(details: Uint8Array): readonly DetailedChange[] {
  try {
    const { changes, followUps = [], ungoverned } = decodeDetails(details);
    return [...changes, ...followUps, ...(ungoverned?.changes ?? [])];
  } catch {
    // A proposer can name any stored body as the list of its changes.
    return [];
  }
}

/** The last state of a proposal that has left the state tree. */
export function archivedProposal(log: Omit<Log, 'index'>, id: number, sha256: Sha256): Proposal | undefined {
  const bytes = log.archived(proposalKey(id));
  const archived = bytes && decodeArchived(parseJson(bytes));
  const leaf = archived && log.readLeaf(archived.leaf);
  const stored = archived && leaf && verifyArchived(archived, decodeLeaf(leaf), sha256).get(proposalKey(id));
  return stored && (JSON.parse(utf8Decode(stored)) as Proposal);
}
