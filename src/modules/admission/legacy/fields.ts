import type { Hash } from '../../../types/brand.ts';
import type { ChangeAttributes } from '../../../types/change.ts';

// The fields of stored documents that only blocks of earlier rules write.

export interface EarlierResultFields {
  /** The time for a rollback. */
  readonly executionMs?: number;
  /** A release removed it, so a rollback may create it again. From app version 8 on. */
  readonly pruned?: true;
}

export interface EarlierStateFields {
  /** Without `granted`, the previous approval is valid until then. */
  readonly untilMs: number;
  /** The object now. Scaling it, or adding notes of a tool, does not change this value. Like `drift`, only followed before app version 7. */
  readonly now?: Hash | undefined;
  /** Since the last approved state, somebody changed the object without votes: the last time, and the object before. */
  readonly drift?: { readonly leaf: number; readonly from: Hash | undefined } | undefined;
}

export interface EarlierRolloutFields {
  /** Who made all first uses so far; null if there were several users. */
  readonly appliedBy?: Pick<ChangeAttributes, 'user' | 'credential'> | null | undefined;
  /** The time for a rollback counts from here: the last first use, or the last return from a rollback. */
  readonly forwardMs?: number;
}
