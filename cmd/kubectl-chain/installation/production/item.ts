/** An item of the checklist for production, and what it is read from. Reading changes nothing: the trials are in `../node/trials`. */
import type { Problem } from '../../../../src/client/problems/problem.ts';
import type { Text } from '../../../../src/text/sentence.ts';
import type { Json } from '../../../../src/types/json.ts';
import type { Session } from '../../core/chain/session.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';

export type ItemName = 'replicas' | 'backups' | 'notifications' | 'heartbeat' | 'port';

/** `text` is one sentence, without the item's name or the time. */
export interface Item extends Pick<Problem, 'text' | 'remedies'> {
  readonly name: ItemName;
  /**
   * `done`: seen to work. `unconfirmed`: tried, but only a person can see the result. `untried`: set up, but never seen to work. `missing`: not set up.
   * `unknown`: this user cannot see it.
   */
  readonly state: 'done' | 'unconfirmed' | 'untried' | 'failing' | 'missing' | 'unknown';
  /** An optional item needs action only if it is `failing`. */
  readonly isOptional?: boolean;
  /** Makes `check` exit with 1, which other items that need action do not. */
  readonly failsCheck?: boolean;
  readonly lastWorkedMs?: number | undefined;
  /** Of the last trial with today's settings, whatever its result. */
  readonly lastTriedMs?: number | undefined;
}

export interface TrialResult {
  readonly atMs: number;
  /** Absent if it worked. */
  readonly problem?: string | undefined;
  /** Of this trial or an earlier one with the same settings. */
  readonly lastWorkedMs?: number | undefined;
  /** Whatever the trial has left for its item. */
  readonly evidence?: Json | undefined;
}

export interface ItemContext {
  readonly kube: KubeApi;
  /** Absent at the end of `init`. */
  readonly session?: Session | undefined;
  readonly nowMs: number;
  readonly namespace: string;
  /** Of the node's objects. */
  readonly name: string;
  /** As voted. */
  readonly replicas: number;
  /** The node's `node.yaml`. */
  readonly config: Json;
  /** The values of the chart, as they were last applied. */
  readonly values: Json;
  /** The last trial of each item, unless its settings have changed since. */
  readonly trials: Partial<Record<ItemName, TrialResult>>;
}

export type Verdict = Omit<Item, 'name'>;

export const verdict = (state: Item['state'], text: Text, ...remedies: readonly Text[]): Verdict => ({
  state,
  text,
  remedies,
});
