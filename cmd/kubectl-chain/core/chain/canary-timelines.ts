import type { ChainReader } from '../../../../src/client/reader.ts';
import { timelineKey } from '../../../../src/modules/gaps/state-keys.ts';
import type { LoggedTimeline } from '../../../../src/modules/gaps/types.ts';
import { documentOf } from './state-documents.ts';

/** By organisation; only of those that have reported an open zone. */
export async function loggedTimelines(
  reader: ChainReader,
  cluster: string,
  orgs: readonly string[],
): Promise<ReadonlyMap<string, LoggedTimeline>> {
  if (orgs.length === 0) return new Map();
  const { values } = await reader.state(orgs.map((org) => timelineKey(cluster, org)));
  return new Map(
    orgs.flatMap((org) => {
      const timeline = documentOf<LoggedTimeline>(values, timelineKey(cluster, org));
      return timeline === undefined ? [] : [[org, timeline] as const];
    }),
  );
}
