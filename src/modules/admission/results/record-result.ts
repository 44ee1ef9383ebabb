import type { Hash, LeafIndex, OrgId, StateKey } from '../../../types/brand.ts';
import type { ClusterRecord } from '../../../types/chain.ts';
import type { BindingMode, ChangeAttributes, AttestedChange } from '../../../types/change.ts';
import type { Proposal } from '../../proposals/types.ts';
import { SINCE_VERSION } from '../../../types/rules.ts';
import { isEviction } from '../../../change/index.ts';
import { contentsOf } from '../../../governance/contents.ts';
import { governs } from '../../../governance/match.ts';
import type { Policy } from '../../../governance/policy.ts';
import { objectHash } from '../../proposals/review-hashes.ts';
import { activePolicies } from '../../../execution/active-config.ts';
import type { Execution } from '../../../execution/execution.ts';
import { putExpiring } from '../../../execution/expiry.ts';
import { newestVersionFirst } from '../../../execution/resource-version.ts';
import {
  storedResults,
  historyOf,
  validResultsOf,
  NO_HISTORY,
  type ApprovedResult,
  type ApprovedRequirement,
  type FirstUse,
  type History,
  type HistoryDocument,
  type ValidResults,
  type HistoryEntry,
  resultKey,
  emptiedKey,
} from './history.ts';
import type { UsedGrant } from '../../../types/grant.ts';
import { groupOf } from '../grants/list.ts';
import { actionOf, goesBack } from '../grants/rules.ts';
import type { Standing } from '../request.ts';
import { noteRollback, prunesBaseline } from './earlier-rules.ts';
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
import { reviewOf, type ObjectState } from './reviewed-base.ts';
import { isRun, leadsTo, objectOf } from './valid-result.ts';
import { noteLost, recordWitnessed, replacesUnvoted } from './witnessed.ts';

/**
 * Why a change was admitted: the votes of a proposal, or an approved result that is still valid. Undefined: it needed no votes. `emergency`: it was made
 * without them, and no tool may undo it without them.
 */
export type Basis = Voted | Standing | 'emergency' | undefined;

interface Voted {
  readonly binding: BindingMode;
  readonly proposal: Proposal;
  readonly index: number;
  /** The change as its voters saw it. */
  readonly as: Pick<AttestedChange, 'commitment'>;
}

const isVoted = (basis: Basis): basis is Voted => typeof basis === 'object' && 'index' in basis;

function proposalOf(basis: Basis): number | undefined {
  if (typeof basis !== 'object') return undefined;
  return isVoted(basis) ? basis.proposal.id : basis.proposal;
}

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

/** Call this after the admission of a change. An approved result is valid from here on. */
export function recordResult(x: Execution, change: AttestedChange, leaf: LeafIndex, basis: Basis): void {
  if (x.appVersion < SINCE_VERSION.results) return;
  const { attributes } = change;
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
  const next =
    history && (x.appVersion < SINCE_VERSION.reviewedBases ? withChange : withAdmission)(x, history, change, at, basis);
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

/** Before app version 7, every admitted change is an entry. */
function withChange(x: Execution, history: History, change: AttestedChange, at: At, basis: Basis): Next {
  const noted = entryOf(validResultsOf(history), change, at, basis);
  if (noted === undefined || (basis === undefined && isOutOfOrder(history.own, change.attributes))) return undefined;
  const { uid, resourceVersion: version } = change.attributes;
  const base = x.appVersion >= SINCE_VERSION.epochs && { base: { uid, version } };
  return { history: { ...withEntry(history, noted, RECENT_MAX), ...base } };
}

/** From app version 7 on, only votes and emergencies change what is approved. The other changes only show what the object was. */
function withAdmission(x: Execution, history: History, change: AttestedChange, at: At, basis: Basis): Next {
  const state = validResultsOf(history);
  const valid = validOf(state, change, basis);
  const direction = valid === state.approved[0] ? 'restore' : 'rollback';
  const as = basis === undefined ? 'free' : valid === undefined ? 'other' : direction;
  const witnessed = recordWitnessed(x, state, change, { leaf: at.leaf, as, by: proposalOf(basis) });
  if (basis === undefined) return undefined;
  if (typeof basis === 'object' && !isVoted(basis) && basis.grant !== undefined)
    return withGrant(history, state, change, at, { ...basis.grant, valid });
  if (valid?.adopted !== undefined) noteRollback(x, state, change);
  if (valid !== undefined && state.granted?.isRolledBack === true && valid === state.approved[0])
    return withTurn(history, state.granted, false, at);
  if (valid !== undefined) return withRepeat(history, valid, change, at, !isVoted(basis) && isRun(change));
  if (isVoted(basis)) return withFirstUse(x, history, { results: state, witnessed }, change, at, basis);
  const noted = entryOf(state, change, at, basis);
  return noted && { history: withEntry(history, noted, ENTRIES_MAX) };
}

function withGrant(
  history: History,
  { granted }: ValidResults,
  change: AttestedChange,
  at: At,
  { proposal, name, valid }: UsedGrant & Pick<Standing, 'valid'>,
): Next {
  // The object is then neither as approved nor as before, so nobody may restore one of these.
  if (name === 'revert') return { history: withEntry(history, { ...at, did: 'end', by: proposal }, ENTRIES_MAX) };
  const isTurn = granted !== undefined && (goesBack(name) || name === 'reapply' || name === 'repeat');
  const turn = isTurn ? withTurn(history, granted, goesBack(name), at) : undefined;
  if (turn !== undefined || valid === undefined || goesBack(name)) return turn;
  return withRepeat(history, valid, change, at, actionOf(change) === 'RUN');
}

function withFirstUse(
  x: Execution,
  history: History,
  { results, witnessed }: Pick<ObjectState, 'results' | 'witnessed'>,
  change: AttestedChange,
  at: At,
  basis: Voted,
): Next {
  const { proposal, index } = basis;
  const names = proposal.grants && (groupOf(proposal.grants, index)?.names ?? []);
  const granted = names && {
    proposal: proposal.id,
    change: index,
    names,
    leaf: at.leaf,
    isRolledBack: false,
    rollbacks: 0,
  };
  const entry = entryOf(results, change, at, basis);
  const noted = entry && { ...entry, ...(granted && { granted }) };
  if (noted?.did !== 'result') return noted && { history: withEntry(history, noted, ENTRIES_MAX) };
  const { base, delta, undo, ignored } = change.commitment;
  const isPruned = names
    ? noted.result.removed && names.includes('restore')
    : prunesBaseline(x.docs, results, change, proposal);
  // The reviewed result from another base is a difference that no voter has read.
  const isRead = names === undefined || delta === reviewOf(witnessed, { proposal, index, leaf: at.leaf })?.delta;
  const isNew =
    base === null &&
    witnessed.reviews.every((review) => review.proposal !== proposal.id || review.result !== noted.result.object);
  const result: ApprovedResult = {
    ...noted.result,
    ...(ignored && { ignored: ignored.filter((path) => /\/metadata\/(annotations|labels)\//.test(path)) }),
    ...(isPruned && { pruned: true }),
    ...(isNew && { created: at.leaf }),
    ...(delta && isRead && { step: { delta, ...(undo && !replacesUnvoted(witnessed, change) && { undo }) } }),
  };
  const deadlineMs = proposal.deadlineExecutionMs ?? at.atMs;
  const first: FirstUse = { admissions: 1, lastMs: at.atMs, deadlineMs, ...(base && { from: base }) };
  return { history: withEntry(history, { ...noted, result, first }, ENTRIES_MAX), countsOn: at.leaf };
}

/** The approved result that admits a change, unless this is its first use. */
function validOf({ approved }: ValidResults, change: AttestedChange, basis: Basis): ApprovedResult | undefined {
  if (typeof basis !== 'object' || (isVoted(basis) && basis.binding !== 'result')) return undefined;
  const object = isVoted(basis) ? objectOf({ ...change, ...basis.as }) : basis.valid?.object;
  return approved.find((one) => one.proposal === proposalOf(basis) && one.object === object);
}

/** Changes that need no votes are recorded in any order. The object is as the newest one left it, whatever is recorded after that. */
function isOutOfOrder({ base }: HistoryDocument, { uid, resourceVersion }: ChangeAttributes): boolean {
  return base?.uid === uid && newestVersionFirst(base.version, resourceVersion) < 0;
}

function entryOf(state: ValidResults, requested: AttestedChange, at: At, basis: Basis): HistoryEntry | undefined {
  const change = isVoted(basis) ? { ...requested, ...basis.as } : requested;
  const { attributes, digest } = change;
  if (attributes.operation === 'CONNECT') return undefined;
  if (attributes.subresource !== '') {
    if (!isVoted(basis) && basis !== 'emergency') return undefined;
    const by = proposalOf(basis);
    if (attributes.subresource === 'scale') return { ...at, did: 'scale', by };
    return isEviction(attributes) ? { ...at, did: 'end', by } : undefined;
  }
  const now = digest.result && objectOf(change);
  if (basis === undefined) return { ...at, did: 'free', now };
  if (basis === 'emergency') return { ...at, did: 'end', by: undefined, now };
  if (isVoted(basis))
    return basis.binding === 'result'
      ? { ...at, did: 'result', result: approvedBy(basis, state, change), isRun: false }
      : { ...at, did: 'end', by: basis.proposal.id, now };
  const result = state.approved.find((one) => one.proposal === basis.proposal && leadsTo(change, one));
  return result === undefined ? { ...at, did: 'clear', now } : { ...at, did: 'result', result, isRun: isRun(change) };
}

function approvedBy(
  { proposal: { id, requirements, executionMs, rollbackMs = executionMs, grants }, index }: Voted,
  state: ValidResults,
  change: AttestedChange,
): ApprovedResult {
  const approved = storedResults(state).filter(({ adopted }) => adopted === undefined);
  const object = objectOf(change);
  const { replicas, passing } = change.commitment;
  const { asked = null, was = null } = replicas ?? {};
  const reviewed = grants === undefined ? asked : (groupOf(grants, index)?.replicas ?? null);
  const own = requirements.map(
    ({ policy, approvals, approvers, requiredOrgs, veto, excludeAuthor, signedAuthor }): ApprovedRequirement => ({
      policy,
      approvals,
      ...(approvers && { approvers }),
      requiredOrgs,
      veto,
      excludeAuthor,
      ...(signedAuthor && { signedAuthor }),
    }),
  );
  // There may be votes on the same object for another user, to whom other policies apply.
  const same = approved.find((result) => result.object === object)?.requirements ?? [];
  const isRemoved = change.attributes.operation === 'DELETE';
  return {
    proposal: id,
    requirements: [...own, ...same.filter(({ policy }) => own.every((one) => one.policy !== policy))],
    executionMs: grants === undefined ? executionMs : rollbackMs,
    object,
    // Nobody voted on replicas that an autoscaler set.
    replicas: asked === was ? (approved[0]?.replicas ?? reviewed) : asked,
    ...(isRemoved && { removed: true }),
    ...(passing && !isRemoved && { passing }),
  };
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
    const left = history.recent.filter((one) => one.leaf !== decision || countOf(one) !== undefined);
    const recent = recounted(left, countsOn, (first) => ({
      ...first,
      admissions: first.admissions - 1,
      isDoubted: true,
    }));
    x.docs.put(place, { ...history, recent });
  }
}
