import type { Hash, LeafIndex } from '../../../types/brand.ts';
import type { ChangeGrant } from '../../../types/grant.ts';
import type { Proposal, Requirement } from '../../proposals/types.ts';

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

/** Without the newest one if it is rolled back. */
export const storedResults = ({ approved, granted }: ValidResults): readonly ApprovedResult[] =>
  granted?.isRolledBack === true ? approved.slice(1) : approved;

/** The approval or baseline that was stored last. */
export const storedResult = (results: ValidResults): ApprovedResult | undefined => storedResults(results)[0];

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

export const withRun = (approved: readonly ApprovedResult[], object: Hash): readonly ApprovedResult[] =>
  approved.map((one) => (one.object === object ? { ...one, runs: (one.runs ?? 0) + 1 } : one));

/** What every entry in the history of an object has. */
export interface Entry {
  readonly leaf: LeafIndex;
  readonly atMs: number;
  readonly granted?: Granted;
}
