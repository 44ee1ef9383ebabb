import { isObservedOnly, type VerifiedBody } from '../../change/index.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { objectStateOf, type ObjectState } from '../../modules/admission/results/reviewed-base.ts';
import { groupOf } from '../../modules/admission/grants/list.ts';
import { onlyRestarts } from '../../modules/admission/results/leads-to.ts';
import { changesOf, hasReviewedBases } from '../../modules/proposals/details.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import type { JsonObject } from '../../types/json.ts';
import { mapConcurrently } from '../chain/concurrency.ts';
import { policiesInForce } from '../chain/policies-in-force.ts';
import { evaluateOnState } from '../chain/state-documents.ts';
import { sentenceRow } from '../diff/row.ts';
import { approvedObjects } from '../proposal/approved-object.ts';
import { checkDeletion } from './against-log.ts';
import { checkAgainstState, checkCreation, withoutEndedApproval } from './against-state.ts';
import {
  CONFIRMED,
  unchecked,
  wholeStatus,
  withRows,
  type BoundChange,
  type CheckedBase,
  type ReviewedChange,
} from './checked-base.ts';
import type { LoadedProposal } from '../proposal/proposal.ts';
import { otherRecreationStep } from '../proposal/recreation-steps.ts';
import { rollbackLines } from '../rights/rollback-notes.ts';
import { recordedObjects } from '../records/recorded-object.ts';
import type { ChainAccess, Requester } from '../sources.ts';

const { sha256 } = nativeBackend;
const CHECKED_AT_ONCE_MAX = 8;

/** A proposal, or a draft, which has no id. `hasReviews`: the gate admits its results only on the stated old objects. */
interface Stating extends Pick<Proposal, 'origin' | 'cluster' | 'changeCount' | 'grants'> {
  readonly id?: number;
  readonly openedLeaf: number;
  readonly hasReviews: boolean;
}

/** For each change and follow-up of a proposal. Only approvals that may still be used are checked. `bodies`: undefined for those that cannot be read. */
export function checkedBases(
  chain: ChainAccess,
  requester: Requester,
  { proposal, details, uses }: LoadedProposal,
  bodies: readonly (VerifiedBody | undefined)[],
): Promise<readonly CheckedBase[]> {
  const isWaiting = proposal.state === 'OPEN' || (proposal.state === 'APPROVED' && proposal.unused === 'READY');
  const all = details === undefined || !isWaiting ? [] : changesOf(details, sha256);
  return basesOf(chain, requester, { ...proposal, hasReviews: hasReviewedBases(proposal) }, all, bodies, uses);
}

/** The same for what its author is about to propose. */
export function draftBases(
  chain: ChainAccess,
  requester: Requester,
  terms: Pick<Proposal, 'cluster' | 'grants'>,
  changes: readonly ReviewedChange[],
  followUps: readonly ReviewedChange[],
): Promise<readonly CheckedBase[]> {
  const all = changes.map(({ change }) => change);
  const draft: Stating = {
    ...terms,
    origin: 'propose',
    changeCount: all.length,
    openedLeaf: Infinity,
    hasReviews: true,
  };
  const bodies = [...changes, ...followUps].map(({ body }) => body);
  return basesOf(chain, requester, draft, all, bodies, []);
}

async function basesOf(
  chain: ChainAccess,
  requester: Requester,
  proposal: Stating,
  all: readonly BoundChange[],
  bodies: readonly (VerifiedBody | undefined)[],
  uses: LoadedProposal['uses'],
): Promise<readonly CheckedBase[]> {
  const waiting = all.flatMap((change, index) => {
    const body = bodies[index];
    // The other approval scopes cover all that their diff shows, except the content of a deleted object.
    const isStated = change.binding === 'result' || (change.binding === 'diff' && body?.whole.new === null);
    if (body === undefined || uses[index] !== undefined || !isStated) return [];
    // Observers attest such a deletion afterwards, whatever the object contained.
    const isObserved = body.whole.new === null && isObservedOnly(change.attributes.group);
    return [{ index, change, body, isLinked: change.binding === 'result' && proposal.hasReviews && !isObserved }];
  });
  const linked = waiting.filter(({ isLinked }) => isLinked);
  const states = await evaluateOnState(chain.reader, (docs) =>
    linked.map(({ change }) => objectStateOf(docs, sha256, change.attributes)),
  );
  const policies = linked.length > 0 ? await policiesInForce(chain) : [];
  const approved = approvedObjects(chain, requester);
  const steps = all.map(({ attributes }) => attributes);
  const deletedBefore = ({ change }: ReviewedChange): JsonObject | null =>
    bodies[otherRecreationStep(steps, change.attributes)]?.whole.old ?? null;
  const checked = new Map<number, CheckedBase>();
  await mapConcurrently([...linked.entries()], CHECKED_AT_ONCE_MAX, async ([i, one]) => {
    const state = states[i] as ObjectState;
    const current = withoutEndedApproval(state, one.change, policies);
    if (one.body.whole.old === null) {
      checked.set(one.index, await checkCreation(one, deletedBefore(one), current, approved));
      return;
    }
    const found = await checkAgainstState(proposal.id, one, current, approved);
    const names = (proposal.grants && groupOf(proposal.grants, one.index)?.names) ?? [];
    const wayBack = rollbackLines(one, names, state.results, proposal.grants?.helm !== undefined);
    // A restart accepts nothing of its object.
    const isRestart = onlyRestarts(one.change);
    checked.set(
      one.index,
      isRestart ? { ...CONFIRMED, warning: found.warning } : withRows(found, wayBack.map(sentenceRow)),
    );
  });
  const unlinked = waiting.filter(({ isLinked }) => !isLinked);
  const recorded = unlinked.length === 0 ? undefined : await recordedObjects(chain, requester, proposal.cluster);
  await mapConcurrently(unlinked, CHECKED_AT_ONCE_MAX, async (one) => {
    const found =
      one.body.whole.new === null
        ? checkDeletion(proposal, one, await recorded?.(one.change.attributes))
        : unchecked(one.body);
    checked.set(one.index, found);
  });
  for (const one of waiting) checked.set(one.index, withRows(checked.get(one.index) ?? CONFIRMED, wholeStatus(one)));
  return bodies.map((body, index) =>
    index < proposal.changeCount ? (checked.get(index) ?? CONFIRMED) : unchecked(body),
  );
}
