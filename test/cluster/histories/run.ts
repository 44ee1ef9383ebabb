import type { Store } from '../../../tools/playground/state.ts';
import type { World } from '../harness/with-playground.ts';
import type { Journal } from './journal.ts';
import type { Kind } from './kinds/catalogue.ts';

/** How long a run waits for a state that must come. */
export const WAIT_MS = 120_000;

/** The policies exclude this user: its writes are recorded and compared like all others, but cost no votes. */
export const EXEMPT_USER = 'admin';
export const AUTHOR = 'alice';
export const VOTERS = ['bob', 'carol'];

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
  readonly journal: Journal;
  /** Since the last inspection. */
  readonly bypasses: Bypass[];
  /** Resources with a stored write while a policy governed them. */
  readonly written: Set<string>;
  isGoverned: boolean;
  /** The author's requests wait for each other: concurrent refusals would join one proposal during its vote. */
  voting: Promise<unknown>;
}
