import { deletePolicyOf, normalDifference, referencesOf } from '../../change/index.ts';
import { textAt } from '../../change/json.ts';
import { objectName } from '../../client/sentences/objects.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { isRunnable } from '../../modules/admission/grants/rules.ts';
import { acceptedState, isFormOf } from '../../modules/admission/results/accepted-state.ts';
import { objectStateOf, type ObjectState } from '../../modules/admission/results/reviewed-base.ts';
import { newestRequest } from '../../modules/admission/results/witnessed.ts';
import { reviewedRequests, ungovernedRequests } from '../../modules/proposals/details.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import type { ObjectPlace } from '../../types/change.ts';
import type { JsonObject } from '../../types/json.ts';
import { mapConcurrently, READ_AT_ONCE_MAX } from '../chain/concurrency.ts';
import { evaluateOnState } from '../chain/state-documents.ts';
import { liveObject } from '../cluster/live-object.ts';
import { fetchBody } from '../records/bodies.ts';
import { orUndefined } from '../../errors/or-undefined.ts';
import { approvedObjects } from '../proposal/approved-object.ts';
import { roleOf, type Content } from './content-review.ts';
import { loadProposals } from '../proposal/proposal.ts';
import { otherRecreationStep } from '../proposal/recreation-steps.ts';
import { againstTemplate } from './cron-job-run.ts';
import { bodyBetween, isSameHook, type Precedent } from './object-change.ts';
import type { Requester, Sources } from '../sources.ts';

const { sha256 } = nativeBackend;
/** Of the proposals that approved the objects of a release, the newest are searched for its tests. */
const EARLIER_PROPOSALS_MAX = 3;

/** Nobody approved an ungoverned object, so it is a precedent only for another such statement. */
type Wanted = Content & { readonly isUngoverned?: boolean };
type Approved = Pick<Wanted, 'change' | 'grant' | 'isUngoverned'> & Pick<Proposal, 'id' | 'openedLeaf'>;

/**
 * For each new object, one that voters already know, so that its review can be short: the accepted state of a hook, or the CronJob whose template a Job
 * runs. Without a precedent, the review shows the whole object. `id`: that of the proposal; Infinity for a draft.
 */
export async function precedentsOf(
  sources: Sources,
  requester: Requester,
  contents: readonly Wanted[],
  id: number,
): Promise<readonly (Precedent | undefined)[]> {
  const places = contents.map(({ change }) => change.attributes);
  const approved = approvedObjects(sources, requester);
  let states: Promise<readonly ObjectState[]> | undefined;
  let earlier: Promise<readonly Approved[]> | undefined;

  const find = async (content: Wanted, i: number): Promise<Precedent | undefined> => {
    const { attributes, commitment } = content.change;
    const object = content.body?.whole.new;
    const role = roleOf(content);
    if (!object || attributes.operation !== 'CREATE' || role === 'revert') return undefined;
    if (role === undefined) return ofCronJob(sources, requester, attributes, object);

    const all = await (states ??= statesOf(sources, places));
    const { results } = all[i] as ObjectState;
    const accepted = content.isUngoverned ? undefined : acceptedState(results);
    const deletion = contents[otherRecreationStep(places, attributes)];
    let found: Precedent | undefined;
    if (accepted !== undefined && !accepted.removed) {
      // No voter has read a baseline, and the log has no content of a ratified state.
      const isRead = accepted.adopted === undefined && accepted.proposal < id && commitment.passing;
      const known = isRead ? await approved(accepted) : undefined;
      found = known && {
        title: `as in proposal ${accepted.proposal}`,
        body: { ...bodyBetween(known, object), changes: normalDifference(attributes, known, object) },
        isAccepted: deletion !== undefined || isRunnable(attributes) || isDeletedAfterRun(known),
      };
    } else if (role !== 'hook' || content.isUngoverned || isRunnable(attributes)) {
      const creations = await (earlier ??= earlierCreations(sources, all, id));
      const since = creations.filter(({ openedLeaf }) => openedLeaf > results.voted);
      found = await amongEarlier(sources, requester, since, content, object);
    }
    // The cluster writes into Pods and Jobs. If another hook has changed without votes, voters must read what this vote undoes.
    if (isRunnable(attributes)) return found;
    const [live, known] = [deletion?.body?.whole.old, found?.body.whole.old];
    return live && known && normalDifference(attributes, known, live).length > 0 ? undefined : found;
  };
  return mapConcurrently([...contents.entries()], READ_AT_ONCE_MAX, ([i, one]) => find(one, i).catch(orUndefined));
}

const isDeletedAfterRun = (hook: JsonObject): boolean => /hook-?succeeded/i.test(deletePolicyOf(hook));

/** Tests, rollback hooks, ungoverned hooks and Jobs with a new name have no accepted state, but voters have read them in an earlier release. */
async function amongEarlier(
  sources: Sources,
  requester: Requester,
  earlier: readonly Approved[],
  content: Wanted,
  object: JsonObject,
): Promise<Precedent | undefined> {
  const { attributes } = content.change;
  const alike = earlier.filter(
    (one) =>
      roleOf(one) === roleOf(content) &&
      one.isUngoverned === content.isUngoverned &&
      isSameHook(one.change.attributes, attributes),
  );
  const named = alike.filter(({ change }) => change.attributes.name === attributes.name);
  const same = named.length > 0 ? named : alike;
  const found: Precedent[] = [];
  for (const one of same.filter((other) => other.id === same[0]?.id)) {
    const known = (await fetchBody(sources, requester, one.change)).whole.new;
    found.push({ title: `as in proposal ${one.id}`, body: bodyBetween(known, object) });
  }
  return found.toSorted((a, b) => a.body.changes.length - b.body.changes.length)[0];
}

const statesOf = ({ reader }: Sources, places: readonly ObjectPlace[]): Promise<readonly ObjectState[]> =>
  evaluateOnState(reader, (docs) => places.map((place) => objectStateOf(docs, sha256, place)));

/** Newest first. The proven state names these proposals, so the proposer cannot point to one that was never approved. */
async function earlierCreations(sources: Sources, states: readonly ObjectState[], id: number): Promise<Approved[]> {
  const ids = states.flatMap(({ results }) => results.approved.flatMap((one) => (one.adopted ? [] : one.proposal)));
  const newest = [...new Set(ids)].filter((other) => other < id).toSorted((a, b) => b - a);
  const found: Approved[] = [];
  for (const { proposal } of await loadProposals(sources.reader, newest.slice(0, EARLIER_PROPOSALS_MAX), false)) {
    // Voters have taken back the approval of a stopped proposal.
    if (proposal.details === '' || proposal.stop !== undefined) continue;
    const details = await sources.reader.details(proposal.details);
    if (details === undefined) continue;
    const source = { id: proposal.id, openedLeaf: proposal.openedLeaf };
    for (const [i, change] of reviewedRequests(details, sha256).entries()) {
      const grant = details.followUps?.[i - details.changes.length]?.grant;
      found.push({ ...source, change, grant });
    }
    for (const change of ungovernedRequests(details, sha256)) found.push({ ...source, change, isUngoverned: true });
  }
  return found.filter(({ change }) => change.attributes.operation === 'CREATE');
}

export async function ofCronJob(
  sources: Sources,
  requester: Requester,
  place: ObjectPlace,
  job: JsonObject,
): Promise<Precedent | undefined> {
  const [owner] = referencesOf(job);
  if (place.group !== 'batch' || place.resource !== 'jobs' || owner?.kind !== 'CronJob') return undefined;
  const parent = { ...place, resource: 'cronjobs', subresource: '', name: owner.name };
  const [state] = await statesOf(sources, [parent]);
  const { results, witnessed } = state as ObjectState;
  const accepted = acceptedState(results);
  if (accepted === undefined || accepted.removed) return undefined;
  // The log has no content of a baseline, so the live object stands in for it, unless somebody has changed that since.
  const newest = newestRequest(witnessed);
  const written = newest === undefined || isFormOf(accepted, newest.result) ? -1 : newest.leaf;
  if (accepted.adopted && Math.max(written, witnessed.found?.leaf ?? -1) > (results.accepted?.leaf ?? -1))
    return undefined;
  const cronJob = await (accepted.adopted
    ? liveCronJob(sources, parent, owner.uid)
    : approvedObjects(sources, requester)(accepted));
  if (cronJob === undefined) return undefined;
  const source = accepted.adopted ? 'in your kube context' : `in proposal ${accepted.proposal}`;
  return { title: `the template of ${objectName(parent)}, as ${source}`, body: againstTemplate(cronJob, job) };
}

async function liveCronJob(sources: Sources, place: ObjectPlace, uid: string): Promise<JsonObject | undefined> {
  const kube = sources.clusters?.open(place.cluster);
  if (kube === undefined) return undefined;
  const live = await liveObject(kube, { ...place, version: 'v1' });
  return textAt(live, 'metadata', 'uid') === uid ? (live as JsonObject) : undefined;
}
