import type { Hash, LeafIndex, OrgId, StateKey } from '../../../types/brand.ts';
import type { ClusterRecord } from '../../../types/chain.ts';
import type { ChangeAttributes, AttestedChange } from '../../../types/change.ts';
import { SINCE_VERSION } from '../../../types/rules.ts';
import { contentsOf } from '../../../governance/contents.ts';
import { governs } from '../../../governance/match.ts';
import type { Policy } from '../../../governance/policy.ts';
import { objectHash } from '../../proposals/review-hashes.ts';
import { activePolicies } from '../../../execution/active-config.ts';
import type { Execution } from '../../../execution/execution.ts';
import { putExpiring } from '../../../execution/expiry.ts';
import { historyOf, NO_HISTORY, type History, type HistoryDocument, resultKey, emptiedKey } from './history.ts';
import type { HistoryEntry } from './transitions.ts';
import {
  countOf,
  ENTRIES_MAX,
  RECENT_MAX,
  recounted,
  SETTLED_MS,
  withEntry,
  withRepeat,
  withTurn,
  type At,
  type Next,
} from './entries.ts';
import { noteLost, recordWitnessed } from './witnessed.ts';
import { isVoted, proposalOf, validOf, type AdmittedBy } from './admitted-by.ts';
import { earlierHistory } from '../legacy/record.ts';
import { controllerOf } from '../../../execution/users.ts';
import { policiesOfObject } from '../../../governance/governed-object.ts';
import { actionOf, goesBack } from '../grants/rules.ts';
import { noteSessions } from '../grants/sessions.ts';
import { firstUseEntry } from './acceptance.ts';
import type { AcceptedState } from './accepted-state.ts';
import { beforeUnconfirmedUse, confirmedUse, isExplained, noteAdmitted } from './explained.ts';
import { noteEmergency } from './ratification.ts';
import { objectStateOf, type ObjectState } from './reviewed-base.ts';
import { changesOnlyMarks, keepsContent } from './leads-to.ts';

/** Stored under `noted/<leaf>`: where an admitted change is noted, and who reported that it was never stored. */
interface NotedDocument {
  readonly cluster: string;
  readonly keys: readonly StateKey<HistoryDocument>[];
  readonly notStoredBy: readonly OrgId[];
  readonly untilMs: number;
  /** The leaf of the first use on whose entry it counts, until it is taken off. From app version 7 on. */
  readonly countsOn?: number;
  /** Its witnessed requests list it. From app version 7 on. */
  readonly object?: Hash;
}

/** Where an admitted change is noted for `binding: result`, while it may turn out that it was never stored. */
export const notedKey = (leaf: number) => `noted/${leaf}` as StateKey<NotedDocument>;

/** Call this after the admission of a change. What it accepts counts from here on, until observers report that it was never stored. */
export function recordResult(x: Execution, change: AttestedChange, leaf: LeafIndex, basis: AdmittedBy): void {
  if (x.appVersion < SINCE_VERSION.results) return;
  const { attributes } = change;
  noteSessions(x, attributes, leaf, basis);
  const { cluster } = attributes;
  const { sha256 } = x.chain;
  const at = { leaf, atMs: x.timeMs };
  const key = resultKey(sha256, attributes);
  const isGoverned = ({ spec }: Policy): boolean =>
    spec.binding === 'result' && governs(spec, cluster, attributes.group, attributes.resource);
  const isNoted = activePolicies(x).some(isGoverned) || x.docs.get(key) !== undefined;
  // Before this change ends what is inside of it.
  const history = isNoted ? historyOf(x.docs, sha256, attributes) : undefined;
  const keys = [...noteEmptied(x, attributes, { ...at, did: 'end', by: proposalOf(basis) })];
  const next = history && nextHistory(x, history, change, at, basis);
  if (next !== undefined) {
    x.docs.put(key, next.history);
    keys.push(key);
  }
  const isListed = isNoted && x.appVersion >= SINCE_VERSION.reviewedBases && attributes.subresource === '';
  const counted = next?.countsOn === undefined ? {} : { countsOn: next.countsOn };
  const document: NotedDocument = {
    cluster,
    keys,
    notStoredBy: [],
    untilMs: x.timeMs + SETTLED_MS,
    ...counted,
    ...(isListed && { object: objectHash(sha256, attributes) }),
  };
  if (keys.length > 0 || isListed) putExpiring(x, notedKey(leaf), document);
}

/** The deletion of a namespace or a CRD ends the approvals of everything in it. Returns the keys that it wrote. */
function noteEmptied(
  x: Execution,
  attributes: ChangeAttributes,
  end: HistoryEntry,
): readonly StateKey<HistoryDocument>[] {
  return contentsOf(attributes).flatMap(({ operations, namespace, group, resource }) => {
    // An edit of a CRD does not delete its instances.
    if (operations.some((operation) => operation !== 'DELETE')) return [];
    const key = emptiedKey(x.chain.sha256, attributes.cluster, { namespace, group, resource: resource?.name });
    const { through, recent } = x.docs.get(key) ?? NO_HISTORY;
    // Otherwise deletions that are never stored would push out the one that was.
    const dropped = x.appVersion < SINCE_VERSION.reviewedBases ? undefined : recent.at(-RECENT_MAX);
    const ends = { through: dropped?.leaf ?? through, recent: [...recent.slice(1 - RECENT_MAX), end] };
    x.docs.put(key, { ...NO_HISTORY, ...ends });
    return [key];
  });
}

/** Only votes and emergencies change what is accepted. Other changes only show what the object was. */
function nextHistory(x: Execution, history: History, change: AttestedChange, at: At, basis: AdmittedBy): Next {
  if (x.appVersion < SINCE_VERSION.rights) return earlierHistory(x, history, change, at, basis);
  const newest = objectStateOf(x.docs, x.chain.sha256, change.attributes);
  const grant = typeof basis === 'object' && !isVoted(basis) ? basis.grant : undefined;
  const isOfEarlier = grant !== undefined && grant.proposal !== newest.results.granted?.proposal;
  const state = (isOfEarlier && beforeUnconfirmedUse(x.docs, newest, change)) || newest;
  const valid = validOf(state.results, change, basis);
  witness(x, state, change, at, basis, valid);
  const add = (entry: HistoryEntry | undefined): Next =>
    entry && { history: withEntry(history, entry, ENTRIES_MAX), countsOn: countOf(entry) && at.leaf };
  if (basis === undefined)
    return add(isUngoverned(x, state, change) ? { ...at, did: 'end', by: undefined } : undefined);
  if (basis === 'emergency') return add(noteEmergency(x, state, change, at));
  if (isVoted(basis) && valid === undefined) return add(firstUseEntry(x, state, change, at, basis));
  const name = isVoted(basis) ? 'repeat' : (grant?.name ?? 'keep');
  // The object is then neither as approved nor as before.
  if (name === 'revert') return add({ ...at, did: 'end', by: proposalOf(basis) });
  const { granted } = state.results;
  const isTurn = granted !== undefined && (goesBack(name) || name === 'reapply' || name === 'repeat');
  const turn = isTurn ? withTurn(history, granted, goesBack(name), at) : undefined;
  if (turn !== undefined || valid === undefined || goesBack(name)) return turn;
  // Until observers confirm one of them, any attempt may be the one that applies the change.
  const applies = name === 'repeat' && !changesOnlyMarks(change) && confirmedUse(x.docs, state.results) === undefined;
  const controller = applies ? controllerOf(x.docs, x.chain.sha256, change.attributes) : undefined;
  return withRepeat(history, valid, change, at, !isVoted(basis) && actionOf(change) === 'RUN', controller);
}

/** Whether it changes an object that has an accepted state, and no policy any more. A policy can also reach a cluster-scoped one by its contents. */
function isUngoverned(x: Execution, { results }: ObjectState, change: AttestedChange): boolean {
  const { attributes } = change;
  if (x.appVersion < SINCE_VERSION.fewerRights || results.approved.length === 0 || keepsContent(change)) return false;
  const isWhole = attributes.namespace !== '' && attributes.subresource === '';
  return isWhole && policiesOfObject(activePolicies(x), attributes).length === 0;
}

/** Notes what the request shows of its object. `valid`: the accepted state that it leads to. */
function witness(
  x: Execution,
  state: ObjectState,
  change: AttestedChange,
  { leaf, atMs }: At,
  basis: AdmittedBy,
  valid: AcceptedState | undefined,
): void {
  const { base } = change.commitment;
  const isUnexplained = typeof base === 'string' && !isExplained(x, state, base);
  const direction = valid === state.results.approved[0] ? 'restore' : 'rollback';
  const as = basis === undefined ? 'free' : valid === undefined ? 'other' : direction;
  const marks = { atMs, ...(isUnexplained && { isUnexplained }) };
  noteAdmitted(x, recordWitnessed(x, state.results, change, { leaf, as, by: proposalOf(basis), marks }), change, leaf);
}

/** An observer reports that an admitted change was never stored. If enough of them do, it did not happen. */
export function recordNotStored(
  x: Execution,
  cluster: ClusterRecord,
  org: OrgId,
  decision: LeafIndex,
  needed: number,
): void {
  const key = notedKey(decision);
  const noted = x.docs.get(key);
  if (noted?.cluster !== cluster.name || noted.notStoredBy.includes(org)) return;
  const notStoredBy = [...noted.notStoredBy, org].filter((one) => cluster.observers.includes(one)).toSorted();
  const { countsOn, ...uncounted } = noted;
  x.docs.put(key, { ...(notStoredBy.length < needed ? noted : uncounted), notStoredBy });
  if (notStoredBy.length < needed) return;
  if (noted.object !== undefined) noteLost(x, noted.object, decision);
  for (const place of noted.keys) {
    const history = x.docs.get(place) as HistoryDocument;
    const left = history.recent.filter(
      (one) => one.leaf !== decision || countOf(one) !== undefined || isRatification(one),
    );
    const recent = recounted(left, countsOn, (first) => ({
      ...first,
      admissions: first.admissions - 1,
      isDoubted: true,
      ...(first.senders && { senders: first.senders.filter(({ leaf }) => leaf !== decision) }),
    }));
    x.docs.put(place, { ...history, recent });
  }
}

/** It shares the leaf of the entry before it. */
const isRatification = ({ did }: HistoryEntry): boolean => did === 'ratify-emergency' || did === 'ratify-finding';
