/** An outdated file takes back what a colleague has changed since, and the diff shows that like any other edit. */
import { pointerOf, type Change } from '../../change/index.ts';
import { jsonEqual } from '../../change/json.ts';
import { objectName } from '../../client/sentences/objects.ts';
import { someOf } from '../../codec/english.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { acceptedStatesOf, historyOf } from '../../modules/admission/results/history.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import { named, say } from '../../text/sentence.ts';
import { mapConcurrently, READ_AT_ONCE_MAX } from '../chain/concurrency.ts';
import { evaluateOnState } from '../chain/state-documents.ts';
import { fetchBody } from '../records/bodies.ts';
import { isWriteTo } from '../records/latest-change.ts';
import type { Remark } from '../remark.ts';
import type { Sources } from '../sources.ts';
import { proposalBy, RECENT_MS, type OtherProposals } from './other-proposals.ts';
import type { Focus, ReadChange } from './subject.ts';

export async function undoneChanges(sources: Sources, others: OtherProposals, focus: Focus): Promise<Remark[]> {
  // A single edit is the very purpose of its change.
  const mixed = focus.changes.filter(({ body }) => body?.whole.operation === 'UPDATE' && body.changes.length > 1);
  const lastVotes = await evaluateOnState(sources.reader, (docs) =>
    mixed.map(({ change }) => {
      const { by, scaled } = acceptedStatesOf(historyOf(docs, nativeBackend.sha256, change.attributes));
      return [by, scaled?.by].filter((id) => id !== undefined);
    }),
  );
  const pairs = (await others.load([...new Set(lastVotes.flat())]))
    .filter(({ id, openedMs }) => id < (focus.proposal?.id ?? Infinity) && openedMs > sources.nowMs() - RECENT_MS)
    .flatMap((proposal) => mixed.flatMap((one, i) => (lastVotes[i]?.includes(proposal.id) ? { proposal, one } : [])));
  const found = await mapConcurrently(pairs, READ_AT_ONCE_MAX, async ({ proposal, one }) => {
    const paths = await undonePaths(sources, others, proposal, one);
    return paths.length === 0 ? [] : [{ proposal, what: `${someOf(paths)} of ${objectName(one.change.attributes)}` }];
  });
  return [...Map.groupBy(found.flat(), ({ proposal }) => proposal)].map(([proposal, undone]) => ({
    kind: 'undoes-change',
    level: 'warning',
    proposal: proposal.id,
    text: say`also takes back what ${proposalBy(proposal)} changed, as an outdated file would: ${named(someOf(undone.map(({ what }) => what)))}`,
  }));
}

/** Empty if the change does nothing else, because it is then a rollback on purpose. */
async function undonePaths(
  sources: Sources,
  others: OtherProposals,
  proposal: Proposal,
  { change: { attributes }, body }: ReadChange,
): Promise<readonly string[]> {
  const theirs = (await others.changesOf(proposal))?.find(
    ({ attributes: one }) =>
      isWriteTo(attributes)(one) &&
      one.operation === 'UPDATE' &&
      one.user !== attributes.user &&
      one.paths.some((path) => attributes.paths.includes(path)),
  );
  const requester = theirs && (await sources.requester());
  if (theirs === undefined || requester === undefined) return [];
  const earlier = valueEdits((await fetchBody(sources, requester, theirs)).changes);
  const edits = valueEdits(body?.changes ?? []);
  const undone = edits.filter((edit) =>
    earlier.some((one) => one.path === edit.path && jsonEqual(one.old, edit.new) && jsonEqual(one.new, edit.old)),
  );
  return undone.length === edits.length ? [] : undone.map(({ path }) => path);
}

const valueEdits = (changes: readonly Change[]) =>
  changes.flatMap((one) => ('order' in one || 'added' in one ? [] : { ...one, path: pointerOf(one.path) }));
