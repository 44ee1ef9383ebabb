import { isLive } from '../../governance/transitions.ts';
import { readLiveFacts } from '../accounts/live-facts.ts';
import type { OtherProposals } from '../context/other-proposals.ts';
import { contentReview, type Content } from '../objects/content-review.ts';
import { findDependents } from '../risks/dependents.ts';
import { findReplacements } from '../generated/find-replacements.ts';
import { KnownObjects } from '../generated/known-objects.ts';
import { authorOf, type ChangeJson, type ProposalJson } from './proposal-json.ts';
import type { LoadedProposal } from './proposal.ts';
import { reviewObjects, type ObjectsReview } from '../objects/objects-review.ts';
import { precedentsOf } from '../objects/precedents.ts';
import { omittedRisks, ungovernedChanges, withoutGoverned, type Ungoverned } from '../objects/ungoverned.ts';
import type { CheckedBase } from '../bases/checked-base.ts';
import type { Sources } from '../sources.ts';
import { allOf } from '../../codec/english.ts';
import type { ReadProposal } from './contents.ts';

interface ReviewInput {
  readonly contents: readonly Content[];
  readonly bases: readonly CheckedBase[];
  readonly isFull: boolean;
  readonly ungoverned: Ungoverned | undefined;
}

/** The review of the objects of a proposal, or of a draft without `loaded`, with all that the chain and the reader's cluster add to them. */
export async function loadObjects(
  sources: Sources,
  proposals: OtherProposals,
  { contents, bases, isFull, ungoverned: listed }: ReviewInput,
  loaded?: LoadedProposal,
): Promise<ObjectsReview> {
  if (contents.length === 0) return reviewObjects([], isFull);
  const requester = await sources.requester();
  const isWaiting = (i: number): boolean => !loaded || (isLive(loaded.proposal) && loaded.uses[i] === undefined);
  const waiting = contents.flatMap(({ change, grant }, i) => (grant === undefined && isWaiting(i) ? [change] : []));
  const dependents = await findDependents(sources, waiting, isFull);
  const id = loaded?.proposal.id ?? Infinity;
  // Today's policies say nothing about a proposal that has ended.
  const stated = loaded && isLive(loaded.proposal) ? await withoutGoverned(sources, listed) : listed;
  const others = stated?.changes.map(({ change, body }) => ({ change, body, isUngoverned: true })) ?? [];
  const precedents = requester ? await precedentsOf(sources, requester, [...contents, ...others], id) : [];
  const known = new KnownObjects(sources, requester, loaded);
  const replacements = isFull ? [] : await findReplacements(known, [...contents, ...others], precedents);
  const statedChanges = stated ? ungovernedChanges(stated, loaded ? authorOf(loaded.proposal) : 'you', isFull) : [];
  const cluster = contents[0]?.change.attributes.cluster ?? '';
  const review = await contentReview(contents, bases, isFull, {
    ...(loaded && { proposal: loaded.proposal }),
    precedents,
    // What the cluster has today says nothing about a proposal that has ended.
    ...((!loaded || isLive(loaded.proposal)) && {
      readLiveFacts: (changes) => readLiveFacts(sources, proposals, cluster, changes),
    }),
    replacements,
    ungoverned: statedChanges.map((one, i) => ({
      ...one,
      precedent: isFull ? undefined : precedents[contents.length + i],
    })),
    risks: [...dependents.risks, ...(stated ? omittedRisks(stated) : [])],
  });
  return { ...review, remarks: [...review.remarks, ...dependents.remarks] };
}

/** With the grant of each follow-up, and the state of each change if they differ. */
export function proposedContents(
  { contents, appliedBy }: ReadProposal,
  { changes, followUps = [] }: ProposalJson,
  isFull: boolean,
): readonly Content[] {
  const isMixed = new Set(changes.map(({ state }) => state)).size > 1;
  const remarkOf = ({ user, state, overtaken, digest }: ChangeJson, appliers: readonly string[] = []): string => {
    const remark = appliers.length === 0 ? '' : `applied by ${allOf(appliers)}`;
    const states = [(isFull || isMixed) && state, overtaken && 'overtaken'];
    const list = (parts: readonly unknown[]): string => parts.filter(Boolean).join(', ');
    return isFull
      ? `${list([user && `as ${user}`, remark])} [${list(states)}] digest ${digest}`.trimStart()
      : list([...states, remark]);
  };
  return contents.map(({ change, body, rows }, i) => {
    const content = { change, body, diff: rows };
    const described = changes[i];
    return described
      ? { ...content, remark: remarkOf(described, appliedBy[i]) }
      : { ...content, grant: followUps[i - changes.length]?.grant };
  });
}
