import { isLive } from '../../governance/transitions.ts';
import { readAccounts } from '../accounts/read-accounts.ts';
import { contentReview, type Content } from '../objects/content-review.ts';
import { findDependents } from '../risks/dependents.ts';
import { findReplacements } from '../generated/find-replacements.ts';
import { KnownObjects } from '../generated/known-objects.ts';
import { authorOf, describeProposal, type ChangeJson } from './proposal-json.ts';
import type { LoadedProposal } from './proposal.ts';
import type { ObjectsReview } from '../objects/objects-review.ts';
import { precedentsOf } from '../objects/precedents.ts';
import {
  omittedRisks,
  readUngoverned,
  ungovernedChanges,
  withoutGoverned,
  type Ungoverned,
} from '../objects/ungoverned.ts';
import type { CheckedBase } from '../bases/checked-base.ts';
import type { Sources } from '../sources.ts';

interface ReviewInput {
  readonly contents: readonly Content[];
  readonly bases: readonly CheckedBase[];
  readonly isFull: boolean;
  /** Of a draft. Those of a proposal are read from the nodes. */
  readonly ungoverned?: Ungoverned | undefined;
}

/** The review of the objects of a proposal, or of a draft without `loaded`, with all that the chain and the reader's cluster add to them. */
export async function loadReview(
  session: Sources,
  { contents: read, bases, isFull, ungoverned }: ReviewInput,
  loaded?: LoadedProposal,
): Promise<ObjectsReview> {
  const identity = await session.requester();
  const contents = loaded === undefined ? read : asProposed(read, loaded, isFull);
  const isWaiting = (i: number): boolean => !loaded || (isLive(loaded.proposal) && loaded.uses[i] === undefined);
  const waiting = contents.flatMap(({ change, grant }, i) => (grant === undefined && isWaiting(i) ? [change] : []));
  const dependents = await findDependents(session, waiting, isFull);
  const id = loaded?.proposal.id ?? Infinity;
  const listed = ungoverned ?? (await readUngoverned(session, identity, loaded?.details));
  // Today's policies say nothing about a proposal that has ended.
  const stated = loaded && isLive(loaded.proposal) ? await withoutGoverned(session, listed) : listed;
  const others = stated?.changes.map(({ change, body }) => ({ change, body, isUngoverned: true })) ?? [];
  const precedents = identity ? await precedentsOf(session, identity, [...contents, ...others], id) : [];
  const known = new KnownObjects(session, identity, loaded);
  const replacements = isFull ? [] : await findReplacements(known, [...contents, ...others], precedents);
  const statedChanges = stated ? ungovernedChanges(stated, loaded ? authorOf(loaded.proposal) : 'you', isFull) : [];
  const cluster = contents[0]?.change.attributes.cluster ?? '';
  const review = await contentReview(contents, bases, isFull, {
    ...(loaded && { proposal: loaded.proposal }),
    precedents,
    // What the cluster has today says nothing about a proposal that has ended.
    ...((!loaded || isLive(loaded.proposal)) && { readAccounts: (changes) => readAccounts(session, cluster, changes) }),
    replacements,
    ungoverned: statedChanges.map((one, i) => ({
      ...one,
      precedent: isFull ? undefined : precedents[contents.length + i],
    })),
    risks: [...dependents.risks, ...(stated ? omittedRisks(stated) : [])],
  });
  return { ...review, note: review.note + dependents.note };
}

/** Adds the grant of each follow-up, and the state of each change if they differ. */
function asProposed(contents: readonly Content[], loaded: LoadedProposal, isFull: boolean): readonly Content[] {
  const { changes, followUps = [] } = describeProposal(loaded);
  const isMixed = new Set(changes.map(({ state }) => state)).size > 1;
  const remarkOf = ({ user, state, overtaken, digest }: ChangeJson, remark = ''): string => {
    const states = [(isFull || isMixed) && state, overtaken && 'overtaken'];
    const list = (parts: readonly unknown[]): string => parts.filter(Boolean).join(', ');
    return isFull
      ? `${list([user && `as ${user}`, remark])} [${list(states)}] digest ${digest}`.trimStart()
      : list([...states, remark]);
  };
  return contents.map((content, i) => {
    const change = changes[i];
    return change
      ? { ...content, remark: remarkOf(change, content.remark) }
      : { ...content, grant: followUps[i - changes.length]?.grant };
  });
}
