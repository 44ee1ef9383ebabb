import type { Store } from '../../../tools/playground/state.ts';
import type { World } from '../harness/with-playground.ts';
import type { Journal } from './journal.ts';
import type { Kind } from './kinds/catalogue.ts';

/** How long a run waits for a state that must come. */
export const WAIT_MS = 180_000;

/** The policies exclude this user: its writes are recorded and compared like all others, but cost no votes. */
export const EXEMPT_USER = 'admin';
export const AUTHOR = 'alice';

/** An object that the history acts on. No name contains another one. */
export interface Subject {
  readonly kind: Kind;
  readonly name: string;
  /** Of the round, also for a cluster-scoped object. */
  readonly namespace: string;
  /** Decides its immutable fields. */
  readonly seed: number;
}

/** A write around the gate that was stored. */
export interface Bypass {
  readonly how: string;
  readonly resource: string;
  readonly name: string;
  /** Findings about earlier versions of the object are false. */
  readonly revision: number;
}

/** The state of one history while it is played. */
export interface Run extends World {
  readonly store: Store;
  /** The members whose approvals a policy needs. The author is one only in a committee of one. */
  readonly voters: readonly string[];
  readonly journal: Journal;
  /** Since the last inspection. */
  readonly bypasses: Bypass[];
  /** The keys of bypasses that went to the node of the API server, which logs their refusals too. */
  readonly expectedRefusals: Set<string>;
  /** Resources with a stored write while a policy governed them. */
  readonly written: Set<string>;
  /** By the name of a subject: when its writes were sent. */
  readonly writtenAtMs: Map<string, number[]>;
  isGoverned: boolean;
  /** Whether the policy has `templates: enforce`. */
  enforcesTemplates: boolean;
  /** The author's requests wait for each other: concurrent refusals would join one proposal during its vote. */
  voting: Promise<unknown>;
}
