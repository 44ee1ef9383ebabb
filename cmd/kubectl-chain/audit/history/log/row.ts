/** The rows of `audit`. The layout for people, the table for programs and JSON all print these. */
import type { FoundReason } from '../../../../../src/modules/findings/types.ts';
import type { RecordJson } from '../../../../../src/review/records/record.ts';
import type { Identity } from '../../../core/chain/identity.ts';
import type { Session } from '../../../core/chain/session.ts';
import type { Approver } from '../approvals/approvers.ts';
import type { Ratification } from '../approvals/ratifications.ts';
import type { StepIn } from '../approvals/step-ins.ts';

/** Who agreed to a change, and why. Strings are empty if there is no value. */
export interface VoteFacts {
  /** Of the proposal. The `actor` of a record only sent the request. */
  readonly author: string;
  readonly approvers: readonly Approver[];
  /** Only for a change that was made without the votes that it needed. */
  readonly ratification: Ratification | null;
  readonly stepIn: StepIn | null;
  /** The approvers, the ratification and the step-in in words. */
  readonly approval: string;
  readonly reason: string;
}

export interface Content {
  /** What happened in words, with one text for each changed field. */
  readonly change: readonly string[];
  /** Printable lines; only with --diff. */
  readonly diff?: readonly string[];
}

/** A change that bypassed the log, such as a repair. Only a finding tells of it. */
export interface Unrecorded extends Pick<RecordJson, 'time' | 'cluster' | 'group' | 'resource' | 'namespace' | 'name'> {
  readonly finding: number;
  readonly found: FoundReason;
}

/** It is JSON for scripts, so fields may be added, but never removed. Its texts may come from anybody. */
export type AuditRow = (RecordJson | Unrecorded) & VoteFacts & Content;

export interface RowContext {
  readonly session: Session;
  /** Opens the user's key at its first call. */
  readonly identity: () => Promise<Identity | undefined>;
  readonly withDiffs: boolean;
}
