import { at, jsonEqual, listAt } from '../../../change/index.ts';
import type { Json, JsonObject } from '../../../types/json.ts';
import type { Governance } from '../governance.ts';
import type { ObjectWrite } from '../object-write.ts';
import type { StoredCluster } from '../stored-cluster.ts';
import type { RecentObjects } from '../templates/recent-objects.ts';

/** A write that the store takes without a record. Signers cannot know who asked for it, so an entry must be tolerable from every organisation. */
export interface Entry {
  /** Built-in kinds. Absent: all objects. */
  readonly kinds?: readonly string[];
  readonly operations: readonly ObjectWrite['operation'][];
  /** All that an update may change beside the status. Absent: `when` and `given` decide. */
  readonly changes?: Changes;
  /** `when` and `given` in the words of the manual. */
  readonly text: string;
  /** What the write itself must show. */
  readonly when?: (write: Candidate) => boolean;
  /** What other objects must show. Signers ask this only after the read barrier. */
  readonly given?: (write: Candidate, others: Others) => boolean | Promise<boolean>;
}

export interface Changes {
  /** Paths with dots. */
  readonly fields?: readonly string[];
  /** Keys; a final `*` stands for any text. */
  readonly labels?: readonly string[];
  readonly annotations?: readonly string[];
  readonly finalizers?: readonly string[];
}

export interface Candidate {
  readonly write: ObjectWrite;
  readonly governance: Governance;
  readonly namespace: string;
  readonly name: string;
  /** Both are normalised for an update. `before` is empty for a creation, and `after` for a deletion. */
  readonly before: JsonObject;
  readonly after: JsonObject;
  /** The path of the status, if that may change in any update. */
  readonly free: readonly (readonly string[])[];
}

export interface Others {
  readonly cluster: StoredCluster;
  readonly recent: RecentObjects;
}

type Sides = Pick<Candidate, 'before' | 'after'>;

export const WRITE = ['CREATE', 'UPDATE', 'DELETE'] as const;
export const OWNERS = ['metadata', 'ownerReferences'] as const;

export const keeps = ({ before, after }: Sides, ...path: readonly string[]): boolean =>
  jsonEqual(at(after, ...path), at(before, ...path));

/** The field had no value, or keeps it. */
export const setsOnce = (sides: Sides, ...path: readonly string[]): boolean =>
  at(sides.before, ...path) === undefined || keeps(sides, ...path);

/** The new elements of a list. */
export const added = ({ before, after }: Sides, ...path: readonly string[]): readonly Json[] =>
  listAt(after, ...path).filter((one) => !listAt(before, ...path).some((other) => jsonEqual(one, other)));

export const removed = ({ before, after }: Sides, ...path: readonly string[]): readonly Json[] =>
  added({ before: after, after: before }, ...path);

/** The keys of a map that were added, removed or changed. */
export const changedKeys = (sides: Sides, ...path: readonly string[]): readonly string[] =>
  [sides.before, sides.after]
    .flatMap((side) => Object.keys(at(side, ...path) ?? {}))
    .filter((key) => !keeps(sides, ...path, key));

export const exists = (versions: Generator<JsonObject>): boolean => versions.next().done !== true;

/** A label or annotation in the domains of Kubernetes. */
export const isReservedKey = (key: string): boolean => /^(?:[^/]+\.)?(?:kubernetes|k8s)\.io\//.test(key);
