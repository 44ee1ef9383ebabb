import type { ClusterKeyPayload } from './types.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { clusterByName, validatorById, keyMakerOf } from '../../execution/active-config.ts';
import { done, type Execution, type Outcome } from '../../execution/execution.ts';
import { clusterKeyIdKey } from './state-keys.ts';

/**
 * Registers the id of the key of a cluster, once: with another key, no approved digest would match any more. Only the
 * first organisation of the first webhook may do this. Anybody else could register a key that nobody has, and the webhooks
 * could never work. Throws LEDGER_CLUSTER_UNKNOWN, LEDGER_NOT_THE_KEY_MAKER, LEDGER_CLUSTER_KEY_SET.
 */
export function executeClusterKey(x: Execution, { node, cluster: name, keyId }: ClusterKeyPayload): Outcome {
  const cluster = clusterByName(x.docs, name);
  const { org } = validatorById(x.validators, node);
  if (keyMakerOf(cluster) !== org) throw new ChainError('LEDGER_NOT_THE_KEY_MAKER', { cluster: name, node });
  const key = clusterKeyIdKey(name);
  if (x.docs.get(key) !== undefined) throw new ChainError('LEDGER_CLUSTER_KEY_SET', { cluster: name });
  x.docs.put(key, { keyId });
  return done();
}
