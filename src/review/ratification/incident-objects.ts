import type { VerifiedRecord } from '../../client/answer.ts';
import { contentPaths, CONTROLLER_ACCOUNTS } from '../../change/index.ts';
import { newestVersionFirst } from '../../execution/resource-version.ts';
import { clusterKey, KEY } from '../../execution/state-keys.ts';
import { basisOf } from '../../governance/basis.ts';
import type { AcceptedStates } from '../../modules/admission/results/accepted-state.ts';
import { auditKey } from '../../schema/audit-keys.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import { mapConcurrently } from '../chain/concurrency.ts';
import { evaluateOnState } from '../chain/state-documents.ts';
import { admittedIn, controlPlaneWrites, isWriteTo } from '../records/latest-change.ts';
import { isNeverStored } from '../records/record.ts';
import { hasLeaf, isRestart, netChanges, type NetChange, type Step } from './net-change.ts';
import { READ_AT_ONCE_MAX, recentHistory } from './recent-records.ts';
import type { ChainAccess } from '../sources.ts';
import { acceptedIn } from '../records/history.ts';

/** A recorded write of an object that is no part of the incident. */
export interface OtherWrite {
  readonly record: VerifiedRecord;
  readonly place: ChangeAttributes;
  /** For example "proposal 2" or "a change by carol". Scripts would take `proposal/2` for the new proposal. */
  readonly name: string;
  /** Voters have approved or ratified it. */
  readonly isReviewed: boolean;
  /** Everything else, such as a restart or a scaling, leaves the accepted content alone. */
  readonly setsContent: boolean;
}

/** What an incident did to one object, and what else the log knows of that object. All lists are oldest first. */
export interface IncidentObject {
  readonly changes: readonly NetChange[];
  readonly others: readonly OtherWrite[];
  /** Changes of content by the control plane, and by controllers that are exempt without a quorum. The log has only their paths. */
  readonly withoutBodies: readonly { readonly record: VerifiedRecord; readonly write: ChangeAttributes }[];
  readonly states: AcceptedStates;
  /** `others` lacks the writes before this leaf, because there are too many records or no node has answered. */
  readonly readFrom: number;
}

/** `steps`: oldest first. */
export async function incidentObjects(
  sources: ChainAccess,
  steps: readonly Step[],
): Promise<readonly IncidentObject[]> {
  const objects = [...Map.groupBy(steps, ({ place }) => auditKey.object(place)).values()];
  const clusters = new Set(steps.map(({ place }) => clusterKey(place.cluster)));
  const { values } = await sources.reader.state([KEY.validators, ...clusters]);
  return mapConcurrently(objects, READ_AT_ONCE_MAX, async (own) => {
    const { place } = own[0] as Step;
    const { records, readFrom } = await recentHistory(sources, place);
    const states = await evaluateOnState(sources.reader, (docs) => acceptedIn(docs, place));
    const others = records
      .filter((record) => !own.some((step) => hasLeaf(step, record.index)) && !isNeverStored(record, values))
      .flatMap((record) => otherWrite(record, states) ?? [])
      // The gate also admits the creation of an object that exists, which the API server then refuses.
      .filter(({ place: { operation, uid } }) => operation !== 'CREATE' || own.some((step) => step.uid === uid))
      .toReversed();
    const withoutBodies = records.toReversed().flatMap((record) =>
      controlPlaneWrites(record)
        .filter((write) => isWriteTo(place)(write) && writesContent(write))
        .map((write) => ({ record, write })),
    );
    const placed = own.map((step) => placedAmong(others, step)).toSorted((a, b) => a.leaf - b.leaf);
    const leaves = others.map(({ record }) => record.index);
    return { changes: netChanges(placed, leaves), others, withoutBodies, states, readFrom };
  });
}

/** Not every ServiceAccount in kube-system is one of Kubernetes' own controllers. */
export const isKubernetes = (user: string): boolean =>
  /^system:(kube-|node:|apiserver$)/.test(user) || CONTROLLER_ACCOUNTS.has(user);

function writesContent(write: ChangeAttributes): boolean {
  const { user, operation, subresource } = write;
  if (subresource !== '') return false;
  // What Kubernetes creates, such as the Pod of a Deployment, follows from an accepted object.
  if (operation === 'CREATE') return !isKubernetes(user);
  return contentPaths(write).length > 0;
}

function otherWrite(record: VerifiedRecord, { unratified }: AcceptedStates): OtherWrite | undefined {
  const place = admittedIn(record)?.attributes;
  if (place === undefined || !['', 'scale'].includes(place.subresource)) return undefined;
  const { operation, subresource, paths, user } = place;
  const basis = basisOf(record);
  const restarts = paths.some(isRestart);
  // An approval accepts the whole object, even if applying it changes nothing.
  const isContent =
    operation !== 'UPDATE' || contentPaths(place).length > 0 || (basis.kind === 'approval' && !restarts);
  const setsContent = subresource === '' && isContent;
  if (!setsContent && !restarts && !paths.includes('/spec/replicas')) return undefined;
  const write = { record, place, setsContent, name: `a change by ${user}` };
  switch (basis.kind) {
    case 'approval':
    case 'repetition':
    case 'hook':
    case 'session':
      return { ...write, isReviewed: true, name: `proposal ${basis.proposal}` };
    case 'restoration':
    case 'reversal':
      return { ...write, isReviewed: true, name: `the rollback of proposal ${basis.grant.proposal}` };
    case 'baseline':
      return { ...write, isReviewed: true };
    case 'break-glass':
    case 'ticket':
      return { ...write, isReviewed: unratified?.leaves.includes(record.index) !== true };
    case 'access':
    case 'free':
    case 'helm-storage':
    case 'none':
      return { ...write, isReviewed: false };
  }
}

/** Observers report a version some time after it was written. Its resourceVersion tells between which records that was. */
function placedAmong(others: readonly OtherWrite[], step: Step): Step {
  const { resourceVersion, uid, after } = step;
  if (resourceVersion === undefined) return step;
  // A record has the version that it replaced, and a deletion may be reported at the last version that observers saw.
  const isLater = ({ place }: OtherWrite): boolean => {
    const order = newestVersionFirst(resourceVersion, place.resourceVersion);
    return place.operation !== 'CREATE' && (order > 0 || (order === 0 && after !== null));
  };
  const earlier = others.findLast((one) => (one.place.operation === 'CREATE' ? one.place.uid === uid : !isLater(one)));
  const [from = -1, to = Infinity] = [earlier?.record.index, others.find(isLater)?.record.index];
  return { ...step, leaf: Math.min(Math.max(step.leaf, from + 0.5), to - 0.5) };
}
