import type { ReadDocuments } from '../../../../../src/execution/documents.ts';
import { boundDigest } from '../../../../../src/codec/change-digest.ts';
import { matchedPolicies } from '../../../../../src/governance/match.ts';
import type { Policy } from '../../../../../src/governance/policy.ts';
import { coversPolicies } from '../../../../../src/governance/requirement.ts';
import { digestsOfProposal, readProposal, rivalsOf } from '../../../../../src/modules/proposals/proposals.ts';
import { digestKey } from '../../../../../src/modules/proposals/state-keys.ts';
import type { Proposal } from '../../../../../src/modules/proposals/types.ts';
import type { ClusterId } from '../../../../../src/types/brand.ts';
import { isWithdrawable } from '../../../core/proposals/of-source.ts';
import type { PredictedAdmission } from '../existing-proposal.ts';

/** The changes of one cluster that policies match, and what the gate would answer to each. */
export interface RenderedPart {
  readonly cluster: ClusterId;
  readonly found: readonly PredictedAdmission[];
}

/** What the chain has for one rendered change. */
export interface ComparedChange {
  /** An earlier approval admits it. */
  readonly isAdmitted: boolean;
  /** The live proposal that has it. */
  readonly holder: Proposal | undefined;
  /** The approval of the holder would not count, because the object or its policies have changed. */
  readonly isOvertaken: boolean;
  /** Without a holder: the last proposal that had it. */
  readonly former: Proposal | undefined;
  /** The proposals of the source that have it, also if they have ended. */
  readonly listedIn: readonly number[];
}

/** A rendering beside the proposals of the chain. */
export interface Comparison {
  readonly changes: readonly ComparedChange[];
  /** Those of its source in its clusters, newest first. */
  readonly ofSource: readonly Proposal[];
  /** The approvals for other pull requests that could be used in place of those of the holders. */
  readonly rivals: readonly number[];
}

export function compare(
  docs: ReadDocuments,
  policies: readonly Policy[],
  parts: readonly RenderedPart[],
  ofSource: readonly Proposal[],
): Comparison {
  const changes = parts.flatMap(({ cluster, found }) => {
    const digests = found.map(({ change }) => boundDigest(change.digest, change.binding));
    const listing = (proposal: Proposal) => ({ proposal, has: new Set(digestsOfProposal(docs, proposal.id)) });
    const own = ofSource.filter((one) => one.cluster === cluster).map(listing);
    // A proposal for a Helm release also lists changes that another one holds. After the merge, it is not of this source.
    const whole = distinct(found.flatMap(({ existing }) => (existing?.proposal.grants?.helm ? existing.proposal : [])))
      .map(listing)
      .filter(({ has }) => digests.every((digest, i) => has.has(digest) || found[i]?.admitted !== undefined));
    const preferred = [...own.filter(({ proposal }) => isWithdrawable(proposal)), ...whole];
    return found.flatMap(({ change, existing: held, admitted }, i): ComparedChange[] => {
      const digest = boundDigest(change.digest, change.binding);
      if (digests.indexOf(digest) !== i) return [];
      const holder = preferred.find(({ has }) => has.has(digest))?.proposal ?? held?.proposal;
      const isAdmitted = admitted !== undefined;
      const isSpentByRival = holder?.state === 'APPROVED' && holder.grants?.helm !== undefined && !held && !isAdmitted;
      const isOutdated = held?.proposal.id === holder?.id && (held?.isOutdated === true || held?.hasOtherBase === true);
      const isCovered = !holder || coversPolicies(holder.requirements, matchedPolicies(policies, change.attributes));
      const latest = holder ? undefined : docs.get(digestKey(cluster, digest));
      const former = latest && readProposal(docs, latest.proposal);
      const listedIn = own.filter(({ has }) => has.has(digest)).map(({ proposal }) => proposal.id);
      return [{ isAdmitted, holder, isOvertaken: isOutdated || isSpentByRival || !isCovered, former, listedIn }];
    });
  });
  const holders = holdersOf({ changes });
  const rivals = distinct(holders.flatMap((one) => rivalsOf(docs, one)))
    .filter(({ id }) => holders.every((holder) => holder.id !== id))
    .map(({ id }) => id);
  return { changes, rivals, ofSource: ofSource.filter((one) => parts.some(({ cluster }) => cluster === one.cluster)) };
}

export const distinct = (proposals: readonly Proposal[]): Proposal[] => [
  ...new Map(proposals.map((one) => [one.id, one])).values(),
];

/** The proposals that the rendering needs, newest first. */
export function holdersOf({ changes }: Pick<Comparison, 'changes'>): readonly Proposal[] {
  const needed = changes.flatMap(({ holder, isAdmitted }) => (holder === undefined || isAdmitted ? [] : [holder]));
  return distinct(needed).toSorted((a, b) => b.id - a.id);
}

export const isUnproposed = ({ isAdmitted, holder }: ComparedChange): boolean => !isAdmitted && holder === undefined;

/** Whether the rendering has all changes of a proposal, and needs no further one. */
export function hasSameResult({ changes }: Comparison, { id, changeCount, release }: Proposal): boolean {
  const shared = changes.filter(
    ({ holder, former, listedIn }) => (holder ?? former)?.id === id || listedIn.includes(id),
  );
  const ids = release?.proposals ?? [id];
  return (
    shared.length >= changeCount && changes.filter(isUnproposed).every(({ former }) => ids.includes(former?.id ?? 0))
  );
}

export const isOvertaken = ({ changes }: Comparison, { id, overtaken, endCode }: Proposal): boolean =>
  overtaken !== undefined ||
  ['GOVERNANCE_OBJECT_CHANGED', 'GOVERNANCE_RELEASE_REPLACED'].includes(endCode) ||
  changes.some((change) => change.holder?.id === id && change.isOvertaken);
