import type { ChainReader } from '../../../../src/client/reader.ts';
import { timelineKey } from '../../../../src/modules/gaps/state-keys.ts';
import type { LoggedTimeline } from '../../../../src/modules/gaps/types.ts';
import { documentsBy } from '../../../../src/review/chain/state-documents.ts';

/** By organisation; only of those that have reported an open zone. */
export function loggedTimelines(
  reader: ChainReader,
  cluster: string,
  orgs: readonly string[],
): Promise<ReadonlyMap<string, LoggedTimeline>> {
  return documentsBy(reader, orgs, (org) => timelineKey(cluster, org));
}
