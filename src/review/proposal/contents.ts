/**
 * Reads the contents of a proposal, and recomputes all that its proposer and the nodes claim about them. A voter trusts neither, so a ballot may be
 * signed only for terms that were checked here.
 */
import { changeTitle } from '../../codec/change-title.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { ChainError, isChainError } from '../../errors/chain-error.ts';
import { checkDetails, digestsOf, reviewedRequests } from '../../modules/proposals/details.ts';
import type { Hash } from '../../types/brand.ts';
import type { BoundChange, CheckedBase } from '../bases/checked-base.ts';
import { checkedBases } from '../bases/stated-base.ts';
import { mapConcurrently, READ_AT_ONCE_MAX } from '../chain/concurrency.ts';
import { policiesInForce } from '../chain/policies-in-force.ts';
import { bodyOrReason } from '../records/bodies.ts';
import type { Requester, Sources } from '../sources.ts';
import { checkedTerms, missingBody, type LoadedProposal } from './proposal.ts';
import { orUndefined } from '../../errors/or-undefined.ts';
import { basisOfResult, reviewedAs } from '../../governance/basis.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import { readUngoverned, type Ungoverned } from '../objects/ungoverned.ts';
import { isWriteTo } from '../records/latest-change.ts';

const { sha256 } = nativeBackend;

interface ReadChange extends Awaited<ReturnType<typeof bodyOrReason>> {
  readonly change: BoundChange;
  /** Set if some of it cannot be shown, because nobody should approve it then. */
  readonly error?: ChainError;
}

export interface ReadProposal extends LoadedProposal {
  /** The changes, and then the follow-ups. */
  readonly contents: readonly ReadChange[];
  readonly bases: readonly CheckedBase[];
  /** For each change, the users who applied it in place of the one it was proposed for. */
  readonly appliedBy: readonly (readonly string[])[];
  readonly ungoverned: Ungoverned | undefined;
}

export async function withContents(sources: Sources, loaded: LoadedProposal): Promise<ReadProposal> {
  const changes = loaded.details === undefined ? [] : reviewedRequests(loaded.details, sha256);
  const requester = changes.length === 0 ? undefined : await sources.requester();
  const [contents, appliedBy, ungoverned] = await Promise.all([
    mapConcurrently(changes, READ_AT_ONCE_MAX, (change) => readChange(sources, requester, loaded.proposal.id, change)),
    otherAppliers(sources, loaded.proposal, changes.slice(0, loaded.proposal.changeCount)),
    readUngoverned(sources, requester, loaded.details),
  ]);
  const bodies = contents.map(({ body }) => body);
  return {
    ...loaded,
    contents,
    bases: requester ? await checkedBases(sources, requester, loaded, bodies) : [],
    appliedBy,
    ungoverned,
  };
}

async function otherAppliers(
  { reader }: Sources,
  proposal: Proposal,
  changes: readonly BoundChange[],
): Promise<ReadProposal['appliedBy']> {
  if (changes.length === 0 || proposal.reserved.length + proposal.executed + proposal.uncertain === 0) return [];
  // Some nodes may lack older records. That must not prevent a vote which stops the proposal.
  const found = await reader.records({ proposal: String(proposal.id), limit: '500' }).catch(orUndefined);
  const admitted = (found?.records ?? []).flatMap(({ leaf, transaction: { payload } }) =>
    payload.kind === 'mutation' && reviewedAs(basisOfResult(leaf.result)) === 'change'
      ? [payload.attestation.attributes]
      : [],
  );
  return changes.map(({ attributes }) => {
    const own = admitted.filter(isWriteTo(attributes));
    return [...new Set(own.map(({ user }) => user))].filter((user) => user !== attributes.user);
  });
}

async function readChange(
  sources: Sources,
  requester: Requester | undefined,
  proposal: number,
  change: BoundChange,
): Promise<ReadChange> {
  const read = { change, ...(await bodyOrReason(sources, requester, change, proposal)) };
  const reason = read.body === undefined ? read.reason : read.withoutCommand;
  if (reason === undefined) return read;
  return { ...read, error: new ChainError('CLI_BODY', { proposal, object: changeTitle(change.attributes), reason }) };
}

interface Verdict {
  /** Null if the terms cannot be recomputed, or differ from those on the chain. */
  readonly termsHash: Hash | null;
  /** Why nobody should approve it. */
  readonly error: ChainError | undefined;
}

/** The terms are checked against the details, the details against the policies, and each change was checked against its own body. */
export async function verifyContents(
  sources: Sources,
  { proposal, details, contents }: ReadProposal,
): Promise<Verdict> {
  if (proposal.kind === 'change' && details === undefined) return { termsHash: null, error: missingBody(proposal) };
  let termsHash: Hash | null = null;
  try {
    termsHash = checkedTerms((await sources.reader.genesis()).hash, proposal, details);
    // Today's policies say nothing about a proposal that no longer takes votes.
    if (details !== undefined && (proposal.state === 'OPEN' || proposal.state === 'APPROVED'))
      checkDetails(proposal, digestsOf(details, sha256), details, await policiesInForce(sources), sha256);
  } catch (error) {
    if (!isChainError(error, 'CLI_TERMS') && !isChainError(error, 'GOVERNANCE_DETAILS')) throw error;
    return { termsHash, error };
  }
  return { termsHash, error: contents.find(({ error }) => error !== undefined)?.error };
}
