import { canonicalText } from '../../codec/index.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { domainHashHex } from '../../ledger/domain-hash.ts';
import { storeHooksProblem, storeProblem } from '../../ledger/genesis-rules.ts';
import { clusterRecord } from '../../execution/active-config.ts';
import { invalidConfig } from '../../execution/config-refusal.ts';
import type { Documents, ReadDocuments } from '../../execution/documents.ts';
import type { Chain, Execution } from '../../execution/execution.ts';
import type { StoreDefinition } from '../../types/chain.ts';
import type { ConfigChanges } from '../../types/config-change.ts';
import { checkFitsEmbedded } from '../committee/validators/committee-size.ts';
import { isQuorum } from '../../math/quorum.ts';
import { cometNodeOf } from '../engine/periods.ts';
import { STORE_KEY } from './state-keys.ts';
import type { StoreRecord } from './types.ts';

/** Throws GOVERNANCE_CONFIG_INVALID. */
export function putStore(x: Execution, { type, ...definition }: ConfigChanges['store-put']): void {
  const kept = x.docs.get(STORE_KEY)?.cluster;
  if (kept !== undefined)
    throw invalidConfig(type, `the store already keeps cluster ${kept}, and a chain can have only one store`);
  checkFitsEmbedded(x.docs, type);
  const problem = storeProblem(definition, clusterRecord(x.docs, definition.cluster), x.validators);
  if (problem !== undefined) throw invalidConfig(type, problem);
  const remote = x.validators.flatMap(({ org }) => (cometNodeOf(x.docs, org)?.voteKeyIn === 'signer' ? [org] : []));
  if (!isQuorum(x.validators.length - remote.length, x.validators.length))
    throw invalidConfig(
      type,
      `the store needs a quorum of nodes that hold their own vote keys, but ${remote.join(', ')} use a remote signer`,
    );
  writeStoreRecord(x.docs, x.chain, definition, x.height);
}

/** After each configuration. `validators` includes those who are joining. Throws GOVERNANCE_CONFIG_INVALID. */
export function checkStoreHooks(docs: ReadDocuments, validators: number): void {
  const store = docs.get(STORE_KEY);
  const cluster = store && clusterRecord(docs, store.cluster);
  const problem = cluster && storeHooksProblem(cluster, validators);
  if (problem !== undefined) throw invalidConfig('cluster-put', problem);
}

/** The id covers the import, so nodes that started from different files share no vote. */
export function writeStoreRecord(
  docs: Documents,
  chain: Chain,
  definition: StoreDefinition,
  sinceHeight: number,
): void {
  const id = domainHashHex(chain.sha256, 'store', canonicalText({ chain: chain.hash, ...definition }));
  docs.put(STORE_KEY, { ...definition, chain: id, sinceHeight });
}

/** Throws LEDGER_STORE_REPORT on a chain without the store. */
export function storeRecordFor(docs: ReadDocuments, what: string): StoreRecord {
  const record = docs.get(STORE_KEY);
  if (record === undefined) throw new ChainError('LEDGER_STORE_REPORT', { what, reason: 'the chain has no store' });
  return record;
}
