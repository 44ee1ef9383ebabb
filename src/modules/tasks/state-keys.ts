import type { StateKey, Hash, OrgId } from '../../types/brand.ts';

export const TASKS_KEY = 'tasks' as StateKey<readonly number[]>;

export const taskKey = (proposal: number) => `task/${proposal}` as StateKey<Task>;

/** One Job for several clusters, stored under `task/<its first proposal>`. */
export interface Task {
  readonly title: string;
  readonly openedMs: number;
  readonly parts: readonly TaskPart[];
}

/** What one cluster has of a task. */
export interface TaskPart {
  readonly cluster: string;
  readonly proposal: number;
  /** Of the result, which never changes from then on (`resultCommitmentOf`). */
  readonly sealed?: { readonly org: OrgId; readonly seal: Hash; readonly atMs: number };
  readonly report?: { readonly org: OrgId; readonly result: Hash; readonly atMs: number };
}
