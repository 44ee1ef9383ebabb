import { clusterOperators, type ClusterOperators } from '../change/index.ts';
import { clusterKey } from '../execution/state-keys.ts';
import { formerOperatorsKey, type FormerOperators } from '../modules/committee/state-keys.ts';
import type { LedgerReader } from '../ports/ledger-reader.ts';
import type { ClusterId } from '../types/brand.ts';
import type { ClusterRecord } from '../types/chain.ts';
import { stateText } from '../replica/state-document.ts';

/** Asked for each admission request and each object; parsed only when a vote has changed it. */
export function operatorsOf(reader: Pick<LedgerReader, 'stateGet'>, cluster: ClusterId): () => ClusterOperators {
  let texts: readonly (string | undefined)[] = [];
  let operators = clusterOperators();
  return () => {
    const found = [clusterKey(cluster), formerOperatorsKey(cluster)].map((key) => stateText(reader, key));
    if (found.length === texts.length && found.every((text, i) => text === texts[i])) return operators;
    texts = found;
    const [record = '{}', former = '{}'] = found;
    const { operators: voted } = JSON.parse(record) as Partial<ClusterRecord>;
    const { operators: before } = JSON.parse(former) as Partial<FormerOperators>;
    operators = clusterOperators(voted, before);
    return operators;
  };
}
