import { at } from '../../../../../src/change/json.ts';
import { nativeBackend } from '../../../../../src/crypto/index.ts';
import { matchedPolicies } from '../../../../../src/governance/match.ts';
import type { Policy } from '../../../../../src/governance/policy.ts';
import { isRunnable } from '../../../../../src/modules/admission/grants/rules.ts';
import {
  isFormOf,
  acceptedState,
  type AcceptedState,
} from '../../../../../src/modules/admission/results/accepted-state.ts';
import type { Moment } from '../../../../../src/modules/admission/results/explained.ts';
import { objectStateOf, type ObjectState } from '../../../../../src/modules/admission/results/reviewed-base.ts';
import { isSecret } from '../../../../../src/modules/admission/results/leads-to.ts';
import { hasWayBack, wayBackOf } from '../../../../../src/modules/admission/results/way-back.ts';
import type { Hash } from '../../../../../src/types/brand.ts';
import { policiesInForce } from '../../../../../src/review/chain/policies-in-force.ts';
import type { Session } from '../../../core/chain/session.ts';
import { evaluateOnState } from '../../../../../src/review/chain/state-documents.ts';
import { requestKey } from '../../../core/prediction/helm-aftermath.ts';
import { restoresReplicas } from '../../../../../src/review/rights/held.ts';
import type { GovernedChange } from '../governed-changes.ts';

/** Where the grant `restore` of a change will lead. */
interface Restorable {
  readonly targets: readonly AcceptedState[];
  readonly undo: Hash | undefined;
  /** It admits the object as it is now. */
  readonly isLive: boolean;
}

/** By the key of each request. */
interface WaysBack {
  readonly restorable: ReadonlyMap<string, Restorable>;
  /** For objects with a bypass or an unratified emergency write: what they are known to have been without it. */
  readonly tainted: ReadonlyMap<string, readonly Hash[]>;
}

/** What the gate will admit by itself after these changes of a release. */
export async function waysBack(session: Session, forward: readonly GovernedChange[]): Promise<WaysBack> {
  const policies = await policiesInForce(session);
  const timeMs = session.reader.requestTimeMs();
  return evaluateOnState(session.reader, (docs) => {
    const [restorable, tainted] = [new Map<string, Restorable>(), new Map<string, readonly Hash[]>()];
    for (const one of forward) {
      const { attributes, commitment } = one.change;
      const state = objectStateOf(docs, nativeBackend.sha256, attributes);
      const matched = matchedPolicies(policies, attributes);
      const way = restorableOf({ docs, timeMs }, state, matched, one);
      if (way !== undefined && listsRestore(one)) restorable.set(requestKey(one.request), way);
      const clean = commitment.base ? formsWithoutTaint(state, commitment.base) : undefined;
      if (clean !== undefined) tainted.set(requestKey(one.request), clean);
    }
    return { restorable, tainted };
  });
}

const listsRestore = ({ change: { binding, attributes }, isRecreated }: GovernedChange): boolean =>
  binding === 'result' &&
  !isRecreated &&
  (attributes.operation === 'UPDATE' || (attributes.operation === 'DELETE' && !isRunnable(attributes)));

/** As `wayBack` in `results/acceptance.ts` and `previousOf` in `results/transitions.ts` will decide. */
function restorableOf(
  now: Moment,
  state: ObjectState,
  matched: readonly Policy[],
  { request, change }: GovernedChange,
): Restorable | undefined {
  const { attributes, commitment } = change;
  const { base, undo, replicas } = commitment;
  if (typeof base !== 'string' || !hasWayBack(wayBackOf(now, state, matched, change, base))) return undefined;
  const stored = acceptedState(state.results);
  const accepted = stored?.removed ? undefined : stored;
  const old = { proposal: 0, requirements: [], object: base, replicas: accepted?.replicas ?? null };
  const isDeletion = attributes.operation === 'DELETE';
  const previous = isDeletion && !isSecret(attributes) ? (accepted ?? old) : old;
  const keepsOld = restoresReplicas(state, change);
  const was = keepsOld && replicas?.was !== replicas?.asked ? (replicas?.was ?? null) : null;
  const hasReplicas = isDeletion ? (at(request.old, 'spec', 'replicas') ?? null) === previous.replicas : keepsOld;
  return {
    targets: [previous, { ...previous, replicas: was }],
    undo: isDeletion ? undefined : undo,
    isLive: hasReplicas && isFormOf(previous, base),
  };
}

/** Undefined if the old object has neither a bypass nor an unratified emergency write. */
function formsWithoutTaint(state: ObjectState, old: Hash): readonly Hash[] | undefined {
  const { witnessed } = state;
  for (const results of [state.results, state.withoutUsesOf(old)]) {
    const accepted = acceptedState(results);
    if (accepted !== undefined && isFormOf(accepted, old)) continue;
    if ((witnessed.found?.leaf ?? -1) > (results.accepted?.leaf ?? -1))
      return accepted === undefined ? [] : (accepted.adopted?.forms ?? [accepted.object]);
    if (results.unratified?.content === undefined) continue;
    const first = witnessed.requests.find(({ leaf }) => leaf === results.unratified?.leaves[0]);
    return first?.base && !first.isUnexplained ? [first.base] : [];
  }
  return undefined;
}
