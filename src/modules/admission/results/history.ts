import type { Hash, LeafIndex, StateKey } from '../../../types/brand.ts';
import type { ObjectPlace } from '../../../types/change.ts';
import type { ChangeGrant } from '../../../types/grant.ts';
import type { Proposal, Requirement } from '../../proposals/types.ts';
import type { Sha256 } from '../../../ports/crypto.ts';
import type { ReadDocuments } from '../../../execution/documents.ts';
import { objectParts } from '../state-keys.ts';
import { stateKey } from '../../../ledger/state/state-key.ts';

/** The requirements of a policy. An edit of its other fields ends no approval. */
export type ApprovedRequirement = Pick<
  Requirement,
  'policy' | 'approvals' | 'approvers' | 'requiredOrgs' | 'veto' | 'excludeAuthor' | 'signedAuthor'
>;

/** An object that was approved and then requested. Until a vote changes the object, requesting it again needs no votes. */
export interface ApprovedResult {
  readonly proposal: number;
  readonly requirements: readonly ApprovedRequirement[];
  /** The time for a rollback. */
  readonly executionMs: number;
  /** The object without its replicas; for a deletion, its digest, which contains the uid of the deleted object. */
  readonly object: Hash;
  readonly replicas: number | null;
  readonly removed?: true;
  /** A release removed it, so a rollback may create it again. From app version 8 on. */
  readonly pruned?: true;
  /** A hook, which its tool may also delete during the time of a release. */
  readonly passing?: true;
  /** How often it ran without another vote. */
  readonly runs?: number;
  /** The other fields exist from app version 7 on. Paths that `object` leaves out. */
  readonly ignored?: readonly string[];
  /** Its voters saw a CREATE: the leaf of its first use. */
  readonly created?: number;
  /** The difference that its first use made, and its reverse unless that would restore something that nobody approved. */
  readonly step?: { readonly delta: Hash; readonly undo?: Hash };
  /** It admits nothing in this time; see `FirstUse`. */
  readonly suspended?: { readonly afterMs: number; readonly untilMs: number };
  /**
   * Marks a baseline, which observers attested and nobody approved; `proposal` is then the vote on its policy, or 0 for the genesis. `forms`: the
   * object in each served version. From app version 8 on.
   */
  readonly adopted?: { readonly policy: string; readonly forms: readonly Hash[] };
}

/**
 * From app version 7 on, the admissions that repeat the first use of an approval count on its entry. So requests that are never stored displace
 * nothing, and the entry is removed when none of them was stored.
 */
export interface FirstUse {
  readonly admissions: number;
  readonly lastMs: number;
  /** Of the approval. If one of the admissions was not stored (`isDoubted`), further ones must not keep it alive after this time. */
  readonly deadlineMs: number;
  readonly isDoubted?: true;
  /** The old object of the request, which a rollback goes back to. */
  readonly from?: Hash;
}

/** Whether a commitment is that of the approved or adopted object. */
export const isFormOf = ({ object, adopted }: ApprovedResult, commitment: Hash | null | undefined): boolean =>
  (adopted?.forms ?? [object]).some((form) => form === commitment);

/** By then, observers have reported an admitted change that was not stored. */
export const REPORTED_MS = 120_000;

/** The grants of an object's last approved change, and how far they are used. From app version 9 on. */
export interface Granted {
  readonly proposal: number;
  readonly change: number;
  readonly names: readonly ChangeGrant[];
  /** Of its first use. */
  readonly leaf: number;
  readonly isRolledBack: boolean;
  readonly rollbacks: number;
  /** The last request that no reservation follows: a rollback, the return from one, or the retry of a first use that was not stored. */
  readonly unconfirmedMs?: number;
}

/** What is valid for one object after its changes. */
export interface ValidResults {
  /**
   * The newest first. The previous one is also valid until `untilMs`: a tool that gives up a release goes back, and
   * cannot wait for votes.
   */
  readonly approved: readonly ApprovedResult[];
  readonly untilMs: number;
  /** Leaf of the last change by votes, and the proposal. An older proposal showed its voters another object. */
  readonly voted: number;
  readonly by?: number | undefined;
  /** If present, these say what `approved` admits, in place of `untilMs`. */
  readonly granted?: Granted | undefined;
  /** The object now. Scaling it, or adding notes of a tool, does not change this value. Like `drift`, only followed before app version 7. */
  readonly now?: Hash | undefined;
  /** Since the last approved state, somebody changed the object without votes: the last time, and the object before. */
  readonly drift?: { readonly leaf: number; readonly from: Hash | undefined } | undefined;
}

/** An admitted change of an object, or of everything in its namespace or of its kind. */
export type HistoryEntry = { readonly leaf: LeafIndex; readonly atMs: number; readonly granted?: Granted } & (
  | { readonly did: 'free'; readonly now: Hash | undefined }
  /** `isRun`: without another vote, it started a Job or a Pod again. */
  | { readonly did: 'result'; readonly result: ApprovedResult; readonly isRun: boolean; readonly first?: FirstUse }
  /** From app version 7 on, such a run has an entry of its own. */
  | { readonly did: 'run'; readonly object: Hash }
  /** A rollback by a grant, or the return from one. Repetitions count on `first`. */
  | { readonly did: 'turn'; readonly proposal: number; readonly isBack: boolean; readonly first: FirstUse }
  /** A tool deleted its hook. */
  | { readonly did: 'clear'; readonly now: Hash | undefined }
  | { readonly did: 'scale'; readonly by: number | undefined }
  /** A vote with another approval scope, break-glass, or a deletion that did not name the object. */
  | { readonly did: 'end'; readonly by: number | undefined; readonly now?: Hash | undefined }
);

/** Stored under `result/<object>` and `emptied/<namespace or kind>`, from app version 3 on. */
export interface HistoryDocument {
  readonly before: ValidResults;
  /** Leaf of the last change that `before` contains; for a namespace or kind, of the last deletion that `recent` had no room for. */
  readonly through: number;
  /** The changes since then. The API server may not have stored them: another webhook or a quota can refuse them. */
  readonly recent: readonly HistoryEntry[];
  /** The version of the object that the newest change was based on, from app version 6 on. */
  readonly base?: { readonly uid: string; readonly version: string };
}

/** The last changes that deleted all objects of a namespace, a group or a resource. */
export function emptiedKey(
  sha256: Sha256,
  cluster: string,
  {
    namespace = '',
    group = '',
    resource = '',
  }: { readonly [part in 'namespace' | 'group' | 'resource']?: string | undefined },
): StateKey<HistoryDocument> {
  return stateKey(sha256, 'emptied', cluster, namespace, group, resource);
}

/** The approved results of one object. */
export function resultKey(sha256: Sha256, change: ObjectPlace): StateKey<HistoryDocument> {
  return stateKey(sha256, 'result', ...objectParts(change));
}

export const NO_HISTORY: HistoryDocument = {
  before: { approved: [], untilMs: 0, voted: -1 },
  through: -1,
  recent: [],
};

/** The documents that say what is valid for an object: its own, and those of its namespace and its kind. */
export function historyKeys(
  sha256: Sha256,
  object: ObjectPlace,
): readonly [StateKey<HistoryDocument>, ...StateKey<HistoryDocument>[]] {
  const { cluster, namespace, group, resource } = object;
  return [
    resultKey(sha256, object),
    ...(namespace === '' ? [] : [emptiedKey(sha256, cluster, { namespace })]),
    ...(group === '' ? [] : [emptiedKey(sha256, cluster, { group }), emptiedKey(sha256, cluster, { group, resource })]),
  ];
}

export interface History {
  readonly own: HistoryDocument;
  /** Recent changes, with the deletions of the namespace and the kind. */
  readonly recent: readonly HistoryEntry[];
}

export function historyOf(docs: ReadDocuments, sha256: Sha256, object: ObjectPlace): History {
  const [key, ...containers] = historyKeys(sha256, object);
  const own = docs.get(key) ?? NO_HISTORY;
  const ends = containers.flatMap((container): readonly HistoryEntry[] => {
    const { through, recent } = docs.get(container) ?? NO_HISTORY;
    return [{ did: 'end', leaf: through as LeafIndex, atMs: 0, by: undefined }, ...recent];
  });
  const recent = [...ends.filter(({ leaf }) => leaf > own.through), ...own.recent];
  return { own, recent: recent.toSorted((one, other) => one.leaf - other.leaf) };
}

export const validResultsOf = ({ own, recent }: History): ValidResults => recent.reduce(after, own.before);

/** The adopted content of an object, until a vote or break-glass changes the object. */
export function baselineOf(docs: ReadDocuments, sha256: Sha256, object: ObjectPlace): ApprovedResult | undefined {
  const [lasting] = validResultsOf(historyOf(docs, sha256, object)).approved;
  return lasting?.adopted && lasting;
}

export function after(state: ValidResults, change: HistoryEntry): ValidResults {
  const { leaf } = change;
  switch (change.did) {
    case 'free': {
      const { now } = change;
      if (now !== undefined && now === state.now) return state;
      const from = state.drift === undefined ? state.now : state.drift.from;
      return { ...state, now, drift: now !== undefined && now === from ? undefined : { leaf, from } };
    }
    case 'clear':
      return { ...state, now: change.now };
    case 'run':
      return { ...state, approved: withRun(state.approved, change.object) };
    case 'scale':
      // Restoring the previously approved replicas then needs another vote.
      return {
        ...state,
        approved: state.approved.map((one) => ({ ...one, replicas: null })),
        voted: leaf,
        by: change.by,
      };
    case 'end':
      return { approved: [], untilMs: 0, voted: leaf, by: change.by, now: change.now, granted: change.granted };
    case 'turn':
      return afterTurn(state, change);
    case 'result':
      return afterResult(state, change);
  }
}

/** Without the newest one if it is rolled back. */
export const storedResults = ({ approved, granted }: ValidResults): readonly ApprovedResult[] =>
  granted?.isRolledBack === true ? approved.slice(1) : approved;

/** The approval or baseline that was stored last. */
export const storedResult = (results: ValidResults): ApprovedResult | undefined => storedResults(results)[0];

function afterTurn(
  state: ValidResults,
  { proposal, isBack, first }: Extract<HistoryEntry, { did: 'turn' }>,
): ValidResults {
  const { granted } = state;
  // Its first use was never stored.
  if (granted?.proposal !== proposal) return state;
  const rollbacks = granted.rollbacks + Number(isBack);
  return { ...state, granted: { ...granted, isRolledBack: isBack, rollbacks, unconfirmedMs: first.lastMs } };
}

const withRun = (approved: readonly ApprovedResult[], object: Hash): readonly ApprovedResult[] =>
  approved.map((one) => (one.object === object ? { ...one, runs: (one.runs ?? 0) + 1 } : one));

function afterResult(
  state: ValidResults,
  { leaf, atMs, result, isRun, first, granted }: Extract<HistoryEntry, { did: 'result' }>,
): ValidResults {
  const { untilMs, drift } = state;
  const approved = storedResults(state);
  const { proposal, object, replicas, executionMs } = result;
  const doubt = first?.isDoubted && { unconfirmedMs: first.lastMs };
  const next = { ...state, now: object, drift: undefined, granted: granted && { ...granted, ...doubt } };
  const known = approved.find((one) => one.proposal === proposal && one.object === object);
  if (known !== undefined) {
    const inOrder = [known, ...approved.filter((one) => one !== known)];
    return { ...next, approved: isRun ? withRun(inOrder, object) : inOrder };
  }
  const [newest] = approved;
  // A restart, or votes on the same object for another user: a tool may still go back to the release before.
  const isSame = newest?.object === object && newest.replicas === replicas;
  const older = isSame ? approved.slice(atMs <= untilMs ? 1 : approved.length) : approved;
  // An object that was removed by a vote needs another vote to come back.
  const others = result.removed && !result.pruned ? [] : older.filter((one) => one.proposal !== proposal);
  const previous = others.find((one) => isFormOf(one, first?.from)) ?? others[0];
  const lasting = {
    ...result,
    ...(isSame && newest.step && { step: newest.step }),
    ...(first?.isDoubted && { suspended: { afterMs: first.deadlineMs, untilMs: first.lastMs + REPORTED_MS } }),
  };
  return {
    ...next,
    approved: previous === undefined ? [lasting] : [lasting, previous],
    untilMs: atMs + executionMs,
    ...(isSame && drift === undefined ? {} : { voted: leaf, by: proposal }),
  };
}

/**
 * Whether the object has changed since a proposal was opened, so that its voters saw the difference to another object.
 * Other steps of the same proposal do not count: they were voted on together. Neither do releases that it replaces, which a
 * cluster may apply until the vote has ended.
 */
export function isOutdated(
  { voted, by, drift }: ValidResults,
  { id, release }: Pick<Proposal, 'id' | 'release'>,
  { leaf, isUsed }: { readonly leaf: number; readonly isUsed: boolean },
): boolean {
  const isOwn = by === id || (by !== undefined && release?.replaces.includes(by) === true);
  return leaf < (drift?.leaf ?? -1) || (leaf < voted && (isUsed || !isOwn));
}
