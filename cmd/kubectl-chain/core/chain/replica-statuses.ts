/** A company with replicas has one address. Whichever replica answers there also reports the others. */
import { at, listAt, textAt } from '../../../../src/change/json.ts';
import type { ChainReader, NodeAnswer } from '../../../../src/client/reader.ts';
import type { JsonObject } from '../../../../src/types/json.ts';

export interface CompanyAnswer extends NodeAnswer {
  /** The status of each replica that answers, by its number. Only if the company has replicas. */
  readonly replicas?: ReadonlyMap<number, JsonObject>;
}

/** The status at each endpoint, without proof. With replicas it is that of the fittest one, because any of them can do the work of the node. */
export async function companyStatuses(
  reader: ChainReader,
  endpoints = reader.endpoints,
): Promise<readonly CompanyAnswer[]> {
  return Promise.all((await reader.statuses(endpoints)).map((answer) => withReplicas(reader, answer)));
}

async function withReplicas(reader: ChainReader, answer: NodeAnswer): Promise<CompanyAnswer> {
  const { endpoint, status } = answer;
  if (status?.['replica'] === undefined) return answer;
  try {
    const replicas = new Map<number, JsonObject>();
    for (const item of await reader.replicaStatuses(endpoint)) {
      const number = at(item, 'status', 'replica', 'number');
      if (typeof number === 'number') replicas.set(number, item['status'] as JsonObject);
    }
    const [fittest = status] = [...replicas.values()].toSorted((a, b) => fitnessOf(b) - fitnessOf(a));
    return { ...answer, status: withFirstCall(fittest, [...replicas.values()]), replicas };
  } catch (error) {
    return { endpoint, status: null, error: (error as Error).message };
  }
}

/** The API server may so far have called the webhook of another replica only. */
function withFirstCall(status: JsonObject, all: readonly JsonObject[]): JsonObject {
  const times = all.map((one) => at(one, 'cluster', 'askedSinceMs')).filter((ms) => typeof ms === 'number');
  if (times.length === 0) return status;
  return { ...status, cluster: { ...(status['cluster'] as JsonObject), askedSinceMs: Math.min(...times) } };
}

/** Each property counts more than all that follow it. */
function fitnessOf(status: JsonObject): number {
  const [looks, hooks] = ['looks', 'hooks'].map((list) => listAt(status, 'cluster', 'observing', list));
  return [
    status['quorumReachable'] === true,
    status['ready'] === true,
    looks?.length && at(status, 'cluster', 'observing', 'openZoneProven') !== false,
    looks?.length && looks.every((look) => at(look, 'late') === false),
    looks?.every((look) => at(look, 'secondsAgo') !== null),
    hooks?.length && hooks.every((hook) => at(hook, 'proven') === true),
  ].reduce<number>((sum, holds) => 2 * sum + (holds ? 1 : 0), 0);
}

/** It serves, but does not sign yet, so it does not count for the quorum. */
export const isFenced = (status: JsonObject | undefined): boolean => textAt(status, 'replica', 'fence') !== '';

/** What `status` and `check` make of the report of a replica, which is undefined if it does not answer. */
export function replicaState(status: JsonObject | undefined): 'down' | 'not ready' | 'fenced' | 'ready' {
  if (status === undefined) return 'down';
  if (status['ready'] !== true) return 'not ready';
  return isFenced(status) ? 'fenced' : 'ready';
}

/** One status for each process that has answered. */
export const everyStatus = (answers: readonly CompanyAnswer[]): readonly JsonObject[] =>
  answers.flatMap(({ status, replicas }) => [...(replicas?.values() ?? (status === null ? [] : [status]))]);
