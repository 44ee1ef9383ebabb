import type { ChainReader } from '../../../../src/client/reader.ts';
import { timeOf } from '../../../../src/client/time-text.ts';
import { isLive } from '../../../../src/governance/transitions.ts';
import { proposalKey } from '../../../../src/modules/proposals/state-keys.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import { taskKey, TASKS_KEY, type Task } from '../../../../src/modules/tasks/state-keys.ts';
import { countedResult } from '../../../../src/modules/tasks/task.ts';
import type { Hash, StateKey } from '../../../../src/types/brand.ts';
import { documentOf, readDocument } from '../../../../src/review/chain/state-documents.ts';
import { ageOf } from '../../../../src/text/durations.ts';
import type { View } from '../../core/output/print.ts';
import { command, say, type Sentence } from '../../../../src/text/sentence.ts';

/** The same Job in several clusters, in JSON for scripts; fields may be added, never removed. */
export interface TaskJson {
  /** Number of its first proposal. */
  readonly task: number;
  readonly title: string;
  /** `counted`: there is a result; `different`: there can be none any more; `ended`: it was not approved, or no cluster ran it in time. */
  readonly state: 'voting' | 'ended' | 'running' | 'different' | 'counted';
  readonly proposed: string;
  /** SHA-256 of what more than half of the clusters computed; empty while there is none. */
  readonly result: Hash | '';
  readonly clusters: readonly {
    readonly cluster: string;
    readonly proposal: number;
    /** The organisation that reports for it; empty while its Job has no result. */
    readonly org: string;
    /** Empty until enough clusters have a result: before that, others could copy it. */
    readonly result: Hash | '';
    readonly time: string | null;
  }[];
  /** Organisations with another result than the one that counts. */
  readonly contradictedBy: readonly string[];
}

/** The newest tasks, newest first, from verified state. `ids`: the value of `TASKS_KEY`. */
export async function tasksIn(reader: ChainReader, ids: readonly number[]): Promise<readonly TaskJson[]> {
  if (ids.length === 0) return [];
  const { values } = await reader.state(ids.map(taskKey));
  const tasks = ids.toReversed().flatMap((id) => {
    const task = documentOf(values, taskKey(id));
    return task === undefined ? [] : [{ id, task, keys: task.parts.map(({ proposal }) => proposalKey(proposal)) }];
  });
  const state = await reader.state(tasks.flatMap(({ keys }) => keys));
  const proposalsAt = (keys: readonly StateKey<Proposal>[]): readonly Proposal[] =>
    keys.flatMap((key) => documentOf(state.values, key) ?? []);
  return tasks.map(({ id, task, keys }) => describe(id, task, proposalsAt(keys)));
}

export async function newestTasks(reader: ChainReader): Promise<readonly TaskJson[]> {
  return tasksIn(reader, (await readDocument(reader, TASKS_KEY)) ?? []);
}

function describe(id: number, task: Task, proposals: readonly Proposal[]): TaskJson {
  const result = countedResult(task) ?? '';
  const clusters = task.parts.map(({ cluster, proposal, sealed, report }) => ({
    cluster,
    proposal,
    org: sealed?.org ?? '',
    result: report?.result ?? ('' as const),
    time: report === undefined ? null : timeOf(report.atMs),
  }));
  const isOther = (one: TaskJson['clusters'][number]): boolean =>
    result !== '' && one.result !== '' && one.result !== result;
  return {
    task: id,
    title: task.title,
    state: stateOf(task, proposals),
    proposed: timeOf(task.openedMs),
    result,
    clusters,
    contradictedBy: clusters.filter(isOther).map(({ org }) => org),
  };
}

/** `proposals`: those of its clusters that are still in the state. */
function stateOf(task: Task, proposals: readonly Proposal[]): TaskJson['state'] {
  if (countedResult(task) !== undefined) return 'counted';
  if (proposals.some(({ state }) => state === 'OPEN')) return 'voting';
  const results = task.parts.flatMap(({ report }) => report?.result ?? []);
  const sealed = task.parts.filter((part) => part.sealed !== undefined).length;
  const mayRun = proposals.some((proposal) => isLive(proposal) || proposal.executed + proposal.uncertain > 0);
  if (sealed === 0 && !mayRun) return 'ended';
  // As soon as one result is shown, no cluster can add one.
  const missing = (results.length === 0 ? task.parts.length : sealed) - results.length;
  const most = Math.max(0, ...results.map((result) => results.filter((other) => other === result).length));
  return 2 * (most + missing) > task.parts.length ? 'running' : 'different';
}

export function taskWarnings(tasks: readonly TaskJson[]): readonly Sentence[] {
  return tasks.flatMap(({ task, title, state, contradictedBy }) => {
    if (state !== 'different' && contradictedBy.length === 0) return [];
    const what =
      state === 'different' ? NO_RESULT.different : `${contradictedBy.join(', ')} reported a different result`;
    return [say`task ${task} (${title}): ${what}; ${command(`kubectl chain tasks ${task}`)}`];
  });
}

/** Why a task has no result that counts. */
export const NO_RESULT: Readonly<Record<Exclude<TaskJson['state'], 'counted'>, string>> = {
  voting: 'it is not approved yet',
  running: 'more than half of the clusters must report the same result, and some have not reported yet',
  different: 'the clusters reported different results, and none has a majority',
  ended: 'it was not approved, or no cluster ran it in time',
};

export const taskView: View<TaskJson> = {
  kind: 'Task',
  name: ({ task }) => `task/${task}`,
  columns: [
    { header: 'TASK', cell: ({ task }) => String(task) },
    { header: 'JOB', cell: ({ title }) => title.split(' ').at(-1) ?? '' },
    { header: 'STATE', cell: ({ state }) => state },
    { header: 'AGE', cell: ({ proposed }, nowMs) => ageOf(proposed, nowMs) },
    { header: 'RESULT', cell: ({ result }) => result.slice(0, 12) },
    {
      header: 'EQUAL',
      cell: ({ result, clusters }) =>
        `${clusters.filter((one) => result !== '' && one.result === result).length}/${clusters.length}`,
    },
    { header: 'CONTRADICTED-BY', cell: ({ contradictedBy }) => contradictedBy.join(',') },
    {
      header: 'MISSING',
      cell: ({ clusters }) => {
        const isAnyShown = clusters.some(({ result }) => result !== '');
        const missing = clusters.filter(({ org, result }) => (isAnyShown ? result : org) === '');
        return missing.map(({ cluster }) => cluster).join(',');
      },
    },
  ],
};
