/** The earlier versions of objects with which a review may compare. A proposer who could choose them could hide any line of a new object. */
import { randomBytes } from 'node:crypto';
import { CLUSTER_KEY_BYTES, deriveClusterKeys, redactedObject } from '../../change/index.ts';
import { isObject, textAt } from '../../change/json.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { isLive } from '../../governance/transitions.ts';
import { APP_VERSION_NEWEST } from '../../ledger/index.ts';
import { acceptedState, isFormOf } from '../../modules/admission/results/accepted-state.ts';
import { objectStateOf, type ObjectState } from '../../modules/admission/results/reviewed-base.ts';
import { newestRequest } from '../../modules/admission/results/witnessed.ts';
import { hasReviewedBases } from '../../modules/proposals/details.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import type { JsonObject } from '../../types/json.ts';
import { evaluateOnState } from '../chain/state-documents.ts';
import { liveObject, livePath } from '../cluster/live-object.ts';
import { recordedObjects, type RecordedObject } from '../records/recorded-object.ts';
import { orUndefined } from '../../errors/or-undefined.ts';
import { approvedObjects } from '../proposal/approved-object.ts';
import type { LoadedProposal } from '../proposal/proposal.ts';
import type { BoundChange } from '../bases/checked-base.ts';
import type { KnownObject } from './replacement.ts';
import type { Requester, Sources } from '../sources.ts';

const { sha256, hmacSha256 } = nativeBackend;

/** A change of the proposal, with the old object that its proposer states. */
export interface Stated {
  readonly index: number;
  readonly change: BoundChange;
  readonly old: JsonObject;
  /** The gate never compares the old object of such a change. */
  readonly isUngoverned: boolean;
}

interface Wanted {
  readonly place: ChangeAttributes;
  /** A workload that reads it, by which the reader's kube context is recognised as the right cluster. */
  readonly workload: ChangeAttributes;
  readonly deletion?: Stated | undefined;
  /** The vote approves the next object, and with it all that the comparison leaves out. */
  readonly isApproving: boolean;
}

interface Live {
  readonly object: JsonObject;
  readonly context: string;
}

export class KnownObjects {
  readonly #sources: Sources;
  readonly #requester: Requester | undefined;
  /** Undefined for a draft. */
  readonly #loaded: LoadedProposal | undefined;
  readonly #approved: ReturnType<typeof approvedObjects> | undefined;
  readonly #live = new Map<string, Promise<Live | undefined>>();

  constructor(sources: Sources, requester: Requester | undefined, loaded: LoadedProposal | undefined) {
    this.#sources = sources;
    this.#requester = requester;
    this.#loaded = loaded;
    this.#approved = requester && approvedObjects(sources, requester);
  }

  /** A workload before its change. */
  async workload(stated: Stated): Promise<JsonObject | undefined> {
    if (this.#isWitnessed(stated) || this.#isApplied(stated)) return stated.old;
    const { attributes, commitment } = stated.change;
    const { results, witnessed } = await this.#stateOf(attributes);
    const accepted = acceptedState(results);
    const isConfirmed =
      typeof commitment.base === 'string' &&
      (newestRequest(witnessed)?.result === commitment.base || (accepted && isFormOf(accepted, commitment.base)));
    if (isConfirmed) return stated.old;
    return (await this.#liveWorkload(attributes)) ?? (await this.#recorded(attributes))?.object ?? undefined;
  }

  /** A ConfigMap or a Secret. */
  async content({ place, workload, deletion, isApproving }: Wanted): Promise<KnownObject | undefined> {
    if (deletion && this.#isApplied(deletion)) return { object: deletion.old };
    const { proposal, uses = [] } = this.#loaded ?? {};
    // After the vote, the review says what was true when the proposal was opened.
    const isPast = proposal !== undefined && (!isLive(proposal) || uses.some((use) => use !== undefined));
    const then = isPast ? await this.#recorded(place, proposal.openedLeaf) : undefined;
    if (then) return then.object ? { object: then.object } : undefined;
    const { results, witnessed } = await this.#stateOf(place);
    if (isPast && results.voted > proposal.openedLeaf) return undefined;
    const accepted = acceptedState(results);
    const since = results.accepted?.leaf ?? -1;
    const newest = newestRequest(witnessed);
    const isWritten = newest && newest.leaf > since && !(accepted && isFormOf(accepted, newest.result));
    const isUnvoted =
      (isWritten && newest.by === undefined) ||
      (witnessed.found?.leaf ?? -1) > since ||
      results.unratified !== undefined;
    // Compared with what runs, the vote would approve that write unseen. Compared with the accepted state, it would undo it unseen.
    if (isUnvoted && isApproving) return undefined;
    if (accepted && !accepted.removed && !isWritten && !isUnvoted) {
      const object = accepted.adopted ? undefined : await this.#approved?.(accepted);
      if (object) return { object };
      // The log has only the digest of a baseline. It confirms a stated object, except for the paths that its proposer has left out.
      const { base, ignored } = deletion?.change.commitment ?? {};
      if (deletion && ignored === undefined && isFormOf(accepted, base)) return { object: deletion.old };
    }
    // An approval with another scope than `result` leaves a record, but no accepted state.
    const last = isWritten || accepted === undefined ? await this.#recorded(place) : undefined;
    if (last?.object && last.isVoted && last.isStored && !isUnvoted) return { object: last.object };
    if (last?.isVoted === false && isApproving) return undefined;
    if (deletion && this.#isWitnessed(deletion)) return { object: deletion.old };
    // A new hook has no uid yet.
    if (workload.uid !== '' && (await this.#liveWorkload(workload)) === undefined) return undefined;
    const live = await this.#read(place);
    const object = live && asInBody(place, live.object);
    return live && object ? { object, context: live.context } : undefined;
  }

  /** The author of a draft has just read the old objects, and the webhooks have seen those of refused requests. */
  #isWitnessed({ isUngoverned }: Stated): boolean {
    return this.#loaded === undefined || (this.#loaded.proposal.origin === 'refusal' && !isUngoverned);
  }

  /** Whether the gate has admitted the change, and has compared the old object for that. */
  #isApplied({ index, change: { binding, attributes } }: Stated): boolean {
    if (this.#loaded?.uses[index] === undefined) return false;
    if (binding === 'result') return hasReviewedBases(this.#loaded.proposal);
    return binding === 'strict' || attributes.operation === 'UPDATE';
  }

  async #recorded(place: ChangeAttributes, before?: number): Promise<RecordedObject | undefined> {
    const requester = this.#requester;
    return requester && (await recordedObjects(this.#sources, requester, place.cluster, before))(place);
  }

  #stateOf(place: ChangeAttributes): Promise<ObjectState> {
    return evaluateOnState(this.#sources.reader, (docs) => objectStateOf(docs, sha256, place));
  }

  /** Undefined if the kube context has another object of that name, as another cluster would. */
  async #liveWorkload(place: ChangeAttributes): Promise<JsonObject | undefined> {
    const { object } = (await this.#read(place)) ?? {};
    return textAt(object, 'metadata', 'uid') === place.uid ? object : undefined;
  }

  /** Undefined after any failure: a voter needs neither kubectl nor an account in the cluster. */
  #read(place: ChangeAttributes): Promise<Live | undefined> {
    const read = async (): Promise<Live | undefined> => {
      const kube = this.#sources.clusters?.open(place.cluster);
      if (kube === undefined) return undefined;
      const live = await liveObject(kube, place);
      if (!isObject(live) || textAt(live, 'metadata', 'name') !== place.name) return undefined;
      return { object: live, context: kube.name };
    };
    return this.#live.getOrInsertComputed(livePath(place), () => read().catch(orUndefined));
  }
}

/** Normalised and redacted as in a record, because a review may end up in a pull request. */
function asInBody(place: ChangeAttributes, live: JsonObject): JsonObject | null {
  const { cluster, group, version, resource, namespace, name } = place;
  const request = {
    uid: 'review',
    operation: 'CREATE',
    kind: { group, version, kind: textAt(live, 'kind') },
    resource: { group, version, resource },
    namespace,
    name,
    userInfo: { username: 'reader' },
    object: live,
  };
  const keys = deriveClusterKeys(randomBytes(CLUSTER_KEY_BYTES), sha256, hmacSha256);
  return redactedObject(request, { cluster, keys, sha256, hmacSha256, appVersion: APP_VERSION_NEWEST });
}
