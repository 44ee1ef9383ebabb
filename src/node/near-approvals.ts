import { normalDifference, pathsOfChanges, type ObjectPair } from '../change/index.ts';
import { at } from '../change/json.ts';
import { objectPairOf } from '../observer/watch/normalised-object.ts';
import { unusedCount } from '../governance/transitions.ts';
import { decodeDetails } from '../modules/proposals/details.ts';
import type { NearApproval } from '../ports/admission-ledger.ts';
import type { LedgerReader } from '../ports/ledger-reader.ts';
import type { Hash } from '../types/brand.ts';
import type { ChangeAttestation, ChangeAttributes } from '../types/change.ts';
import type { DetailedChange, Proposal } from '../modules/proposals/types.ts';

/** Longer bodies are not compared: a refusal must stay cheap. */
const bodyBytesMax = 256 * 1024;
/** The normal form of an object does not have it. */
const REPLICAS = '/spec/replicas';

interface Deps {
  readonly reader: Pick<LedgerReader, 'liveProposals' | 'use'>;
  /** These two ask no peer. */
  readonly details: (proposal: Proposal) => Uint8Array | undefined;
  readonly stored: (hash: Hash) => Uint8Array | undefined;
}

/** Finds the unused approval for the object of a refused change, and tells where the two differ. */
export class NearApprovals {
  readonly #deps: Deps;
  #changes = new Map<Proposal['details'], readonly DetailedChange[]>();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  of(refused: ChangeAttestation, body: Uint8Array): NearApproval | undefined {
    const { reader, stored } = this.#deps;
    const ready = reader
      .liveProposals()
      .filter((one) => one.cluster === refused.attributes.cluster && one.unused === 'READY' && unusedCount(one) > 0);
    this.#changes = new Map(ready.map((proposal) => [proposal.details, this.#changesOf(proposal)]));
    for (const { id, details, caller } of ready.toReversed()) {
      if (caller !== undefined && caller !== refused.attributes.user) continue;
      const change = this.#changes
        .get(details)
        ?.find((one, index) => isAlike(one, refused.attributes) && reader.use(id, index) === undefined);
      if (change === undefined) continue;
      const approved = stored(change.bodyHash);
      if (approved === undefined || Math.max(approved.length, body.length) > bodyBytesMax) return { proposal: id };
      return { proposal: id, ...differences(change, objectPairOf(approved), refused, objectPairOf(body)) };
    }
    return undefined;
  }

  #changesOf(proposal: Proposal): readonly DetailedChange[] {
    const known = this.#changes.get(proposal.details) ?? [];
    const bytes = known.length > 0 ? undefined : this.#deps.details(proposal);
    return bytes === undefined ? known : decodeDetails(bytes).changes;
  }
}

const isWrite = ({ operation }: Pick<ChangeAttributes, 'operation'>): boolean =>
  operation === 'CREATE' || operation === 'UPDATE';

function isAlike(approved: DetailedChange, refused: ChangeAttributes): boolean {
  const isSame = (['group', 'resource', 'subresource', 'namespace', 'name'] as const).every(
    (part) => approved[part] === refused[part],
  );
  return isSame && (approved.operation === refused.operation || (isWrite(approved) && isWrite(refused)));
}

function differences(
  approved: DetailedChange,
  voted: ObjectPair,
  { attributes, commitment }: ChangeAttestation,
  asked: ObjectPair,
): Pick<NearApproval, 'paths'> {
  if (voted.new === null || asked.new === null) return {};
  const ignored = [...(approved.commitment.ignored ?? []), ...(commitment.ignored ?? [])];
  const all = pathsOfChanges(normalDifference(attributes, voted.new, asked.new)).paths.filter(
    (path) => !ignored.includes(path),
  );
  // What others wrote since, and neither change touches, is no reason for the refusal.
  const isTouched = (path: string): boolean =>
    [approved, attributes].some(({ paths, pathsTruncated }) => pathsTruncated || paths.includes(path));
  const [before, now] = [voted.new, asked.new].map((object) => at(object, 'spec', 'replicas'));
  const touched = [...new Set([...all, ...(before === now ? [] : [REPLICAS])])].filter(isTouched);
  return { paths: touched.length > 0 ? touched : all };
}
