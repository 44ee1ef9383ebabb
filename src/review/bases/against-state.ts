/** Compares the stated old object of a change with the accepted state that the chain holds for it. */
import { normalDifference } from '../../change/index.ts';
import { isBuiltIn } from '../../client/sentences/objects.ts';
import { someOf } from '../../codec/english.ts';
import { canonicalText } from '../../codec/index.ts';
import { governsObject } from '../../governance/governed-object.ts';
import type { Policy } from '../../governance/policy.ts';
import {
  acceptedState,
  isFormOf,
  statesInForce,
  type AcceptedState,
} from '../../modules/admission/results/accepted-state.ts';
import type { ObjectState } from '../../modules/admission/results/reviewed-base.ts';
import { isIncomparable, newestRequest } from '../../modules/admission/results/witnessed.ts';
import type { JsonObject } from '../../types/json.ts';
import type { approvedObjects } from '../proposal/approved-object.ts';
import { restOfWorkload } from '../diff/rest-of-workload.ts';
import { sentenceRow } from '../diff/row.ts';
import { changesOnlyVersion } from '../objects/objects-review.ts';
import {
  CONFIRMED,
  section,
  wholeResult,
  withRows,
  type BoundChange,
  type CheckedBase,
  type ReviewedChange,
} from './checked-base.ts';

/**
 * An approval ends when its object is no longer governed. The chain forgets it only if a new baseline adopts the
 * object, and none adopts an object that is missing or has a controller.
 */
export function withoutEndedApproval(
  state: ObjectState,
  { attributes }: BoundChange,
  policies: readonly Policy[],
): ObjectState {
  const [last] = state.results.approved;
  if (last === undefined || last.adopted !== undefined) return state;
  const beganLater = ({ name, enforcedBy = 0 }: Policy): boolean =>
    enforcedBy > (last.requirements.find(({ policy }) => policy === name)?.enforcedBy ?? last.proposal);
  const governing = policies.filter(({ spec }) => spec.mode !== 'warn' && governsObject(spec, attributes));
  const hasEnded = governing.length > 0 && governing.every(beganLater);
  return hasEnded ? { ...state, results: { ...state.results, approved: [] } } : state;
}

/** A new object may have an accepted state, although it is missing or has been changed without votes. The vote replaces that state. */
export async function checkCreation(
  shown: ReviewedChange,
  deleted: JsonObject | null,
  { results }: ObjectState,
  approved: ReturnType<typeof approvedObjects>,
): Promise<CheckedBase> {
  const found = deleted === null ? CONFIRMED : asRecreated(shown, deleted);
  const accepted = acceptedState(results);
  if (accepted?.removed && deleted === null)
    return withRows(found, [sentenceRow(`this brings back an object that proposal ${accepted.proposal} deleted`)]);
  if (accepted === undefined || accepted.adopted || accepted.object === shown.change.commitment.result) return found;
  const before = await approved(accepted);
  if (before === undefined || (deleted && normalDifference(shown.change.attributes, before, deleted).length === 0))
    return found;
  const { rows, briefRows = rows } = differenceFrom(
    `the object that proposal ${accepted.proposal} approved`,
    shown,
    before,
  );
  return {
    ...found,
    checkedOld: before,
    rows: [...found.rows, ...rows],
    briefRows: [...(found.briefRows ?? []), ...briefRows],
  };
}

function differenceFrom(name: string, shown: ReviewedChange, old: JsonObject): ReturnType<typeof section> {
  const changes = normalDifference(shown.change.attributes, old, shown.body.whole.new ?? {});
  const update: ReviewedChange = { ...shown, body: { changes, whole: { ...shown.body.whole, operation: 'UPDATE' } } };
  return section(`how it differs from ${name}`, update, old, changes);
}

/** The diffs of a DELETE and a CREATE are two whole objects, in which nobody finds the field that changes. */
function asRecreated(shown: ReviewedChange, deleted: JsonObject): CheckedBase {
  const { commitment } = shown.change;
  return {
    ...CONFIRMED,
    ...differenceFrom('the deleted object', shown, deleted),
    checkedOld: deleted,
    // That is usual for a hook of Helm or Argo CD.
    warning: commitment.passing ? '' : 'recreates an object that is deleted first, so it will not exist for a while',
  };
}

/**
 * An approval counts only if witnesses see the stated old object. But that one may contain what others added without votes, and
 * the approved result keeps it: so the review shows all of the result that no vote has approved yet.
 */
export async function checkAgainstState(
  id: number | undefined,
  shown: ReviewedChange,
  { results, witnessed }: ObjectState,
  approved: ReturnType<typeof approvedObjects>,
): Promise<CheckedBase> {
  const { attributes, commitment } = shown.change;
  // No voter has seen a baseline.
  const lasting = statesInForce(results).find(({ adopted }) => adopted === undefined);
  const isApproved = lasting !== undefined && lasting.object === commitment.base;
  const newest = newestRequest(witnessed);
  const isSeen =
    isApproved ||
    (id === undefined && witnessed.requests.some(({ base }) => base === commitment.base)) ||
    witnessed.reviews.some((one) => one.proposal === id && one.base === commitment.base && one.seen >= 0);
  const unvoted = witnessed.unvoted.filter((path) => path !== '');
  const since = unvoted.length === 0 ? '' : ` (${someOf(unvoted)})`;
  const updatesApproved = lasting !== undefined && attributes.operation === 'UPDATE';
  const exception =
    updatesApproved || statesInForce(results)[0]?.adopted !== undefined
      ? ', unless a write in another API version prevents the comparison'
      : '';
  const isUnconfirmed =
    updatesApproved && witnessed.reviews.some((one) => one.proposal === id && isIncomparable(one, attributes.version));
  // A custom resource may keep its replicas in any field, so a voted scaling can change its content. Its record has no object.
  const { by: scaledBy, leaf: scaledLeaf = -1 } = results.scaled ?? {};
  const isScaled = !isBuiltIn(attributes) && !isApproved && scaledBy !== undefined && scaledLeaf > (newest?.leaf ?? -1);
  const isCreation = ({ leaf }: { readonly leaf: number }): boolean =>
    leaf === witnessed.absent || witnessed.creations.some((one) => one.leaf === leaf);
  // A request that chooses what the cluster usually assigns, such as a Pod's Node, has no result to compare with. Without votes, only the creation
  // of an object that has no approval is expected.
  const isUncompared =
    newest !== undefined &&
    newest.result === undefined &&
    (newest.by !== undefined || (lasting === undefined && isCreation(newest)));
  const warning =
    isUnconfirmed && !isSeen
      ? `has changed without votes in another API version${since}, so the gate cannot confirm the old object; approving also allows that change to be undone`
      : newest === undefined || newest.result === commitment.base || isScaled || isUncompared
        ? ''
        : isSeen
          ? `has changed without votes since the old object was read${since}; approving also allows that change to be undone`
          : `assumes an old object that does not match the result of record ${newest.leaf}; the approval counts only if the gate sees the assumed object${exception}`;
  if (isApproved || shown.body.whole.new === null) return { ...CONFIRMED, warning };
  if (lasting === undefined) return { ...firstChange(shown, statesInForce(results)[0]), warning };
  const before = await approved(lasting);
  if (before === undefined) return { ...unseen(shown), warning };
  const reviewed = new Set(
    normalDifference(attributes, shown.body.whole.old ?? {}, shown.body.whole.new).map((one) => canonicalText(one)),
  );
  const more = normalDifference(attributes, before, shown.body.whole.new).filter(
    (one) => !reviewed.has(canonicalText(one)),
  );
  const title = `also approved: how the result differs from the object that proposal ${lasting.proposal} approved`;
  return { ...CONFIRMED, warning, checkedOld: before, ...section(title, shown, before, more) };
}

const unseen = (shown: ReviewedChange): CheckedBase => ({
  ...CONFIRMED,
  checkedOld: null,
  rows: wholeResult(shown, 'no earlier approval shows its other fields'),
});

/** Of an object that is older than its policy. If observers have attested the stated old object, the summary can rely on it. */
function firstChange(shown: ReviewedChange, baseline: AcceptedState | undefined): CheckedBase {
  const { attributes, commitment } = shown.change;
  const briefRows = restOfWorkload(attributes, shown.body);
  const isAttested = baseline !== undefined && isFormOf(baseline, commitment.base);
  // A chart writes its version into every object. The rest of such an object is its accepted state, before and after this vote.
  if (isAttested && briefRows === undefined && changesOnlyVersion({ place: attributes, body: shown.body }))
    return { ...CONFIRMED, rows: unseen(shown).rows, briefRows: [], isRestFolded: true };
  return {
    ...(isAttested ? { ...CONFIRMED, rows: unseen(shown).rows } : unseen(shown)),
    ...(briefRows && { briefRows }),
  };
}
