import type { Finding, FindingCoverage, FindingKind, FoundObject } from '../../modules/findings/types.ts';
import type { CheckName } from '../../types/observing.ts';
import type { WatchProgress } from '../health.ts';

/** A problem that a detector sees now and that an observer should report on the log. */
export interface Problem {
  readonly kind: FindingKind;
  readonly subject: string;
  /** Hash of the wrong content; empty if the object is missing. */
  readonly value: string;
  readonly detail: string;
  readonly objects: readonly FoundObject[];
  readonly objectCount: number;
  readonly throughVersion: string;
  readonly coverage: FindingCoverage | null;
  /**
   * False while other objects are not compared. A report then states no `throughVersion`, and is repeated at the end,
   * with the full coverage.
   */
  readonly isComplete?: boolean;
  /** The oldest version that may still turn out to be a bypass. A report's `throughVersion` stays below it. */
  readonly oldestWaiting?: bigint | undefined;
  /** For a finding that has only some of the objects. */
  readonly describe?: (objects: readonly FoundObject[]) => Pick<Problem, 'detail' | 'throughVersion'>;
}

/** One way to detect bypasses. Only the results of a ready detector count: if it is not ready, an empty list is not a repair. */
export interface Detector {
  readonly name: CheckName;
  /** How far the detector sees everything that it must check, with or without findings. */
  readonly progress: () => WatchProgress;
  readonly kinds: readonly FindingKind[];
  readonly isReady: () => boolean;
  /**
   * Whether this observer may report that an open finding is repaired, which it has not seen since `sinceMs`. False
   * while it is still checking: what it found counts already, but not that there is nothing else.
   */
  readonly isSettled?: (finding: Finding, sinceMs: number) => boolean;
  /** What was checked; also part of a repair report. */
  readonly coverage?: () => FindingCoverage;
  readonly problems: () => readonly Problem[];
  /** These objects of the problem are on the log. */
  readonly reported: (kind: FindingKind, subject: string, objects: readonly FoundObject[]) => void;
}

export const problemDefaults = { value: '', objects: [], objectCount: 0, throughVersion: '', coverage: null } as const;
