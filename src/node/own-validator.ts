/** Which validator this node is. */
import { existsSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { utf8Decode, utf8Encode } from '../codec/index.ts';
import { ChainError } from '../errors/chain-error.ts';
import { hasReplicas, replicaId } from '../governance/replicas.ts';
import type { LoadedGenesis } from '../ledger/index.ts';
import type { Validator } from '../types/chain.ts';
import type { NodeConfig } from '../config/config.ts';
import type { ConsensusHost } from '../replica/host.ts';
import { checkIdentity, loadReplicaIdentity, type NodeIdentity } from '../config/identity.ts';
import { unregisteredValidator } from '../replica/signing/joining.ts';
import { replicaKey } from '../replica/signing/signing-fence.ts';

/** Beside the keys, so that it outlasts the data. It exists while the chain has replicas. */
const replicatedMark = ({ keys }: NodeConfig): string => join(dirname(keys.vote), 'replicated');

const wrongData = ({ replica, dataDir }: NodeConfig, reason: string): ChainError =>
  new ChainError('NODE_REPLICA_DATA', { replica, dataDir, reason });

/**
 * This node's entry before the chain is open: the state on disk may name newer keys than the genesis; without data, the genesis is used. Throws
 * NODE_NOT_A_VALIDATOR, NODE_REPLICA_DATA, and the errors of `loadIdentity` and `checkIdentity`.
 */
export async function initialIdentity(
  config: NodeConfig,
  { genesis }: LoadedGenesis,
): Promise<{ readonly identity: NodeIdentity; readonly self: Validator }> {
  const first = genesis.validators.find(({ id }) => id === replicaId(config.org, config.replica));
  const isNew = !existsSync(join(config.dataDir, 'db'));
  // By the genesis, the chain has one validator. The fence would ask nobody, and could not know what this replica has signed.
  if (isNew && (config.replica > 0 || existsSync(replicatedMark(config)))) throw wrongData(config, 'it is empty');
  if (first === undefined && isNew && !config.joining)
    throw new ChainError('NODE_NOT_A_VALIDATOR', { org: config.org });
  const identity = await loadReplicaIdentity(config);
  if (first !== undefined && isNew && !config.joining) checkIdentity(identity, first);
  return { identity, self: first ?? unregisteredValidator(config, identity) };
}

/** Throws NODE_NOT_A_VALIDATOR, NODE_KEY_MISMATCH or NODE_REPLICA_DATA unless the stored chain fits this node. */
export async function checkOpened(config: NodeConfig, identity: NodeIdentity, host: ConsensusHost): Promise<void> {
  const { org, replica, joining } = config;
  const registered = host.app.info().validators.find(({ id }) => id === replicaId(org, replica));
  // A further replica also runs before it has joined, and after it has left.
  if (registered === undefined && !joining && replica === 0) throw new ChainError('NODE_NOT_A_VALIDATOR', { org });
  if (registered !== undefined && !joining) checkIdentity(identity, registered);

  // All replicas have the same key files, so only the number keeps two of them from signing with one key.
  const stored = host.store.local.get(replicaKey);
  if (stored !== undefined && utf8Decode(stored) !== String(replica))
    throw wrongData(config, `it belongs to replica ${utf8Decode(stored)}`);
  if (stored === undefined && (replica > 0 || host.app.replicas() !== undefined))
    await host.store.local.put(replicaKey, utf8Encode(String(replica)));
  await markReplicated(config, host.app.validators());
}

/** Call this at the start, and when the validators have changed. A key folder that is read-only gets no mark. */
export async function markReplicated(config: NodeConfig, validators: readonly Validator[]): Promise<void> {
  const mark = replicatedMark(config);
  await (hasReplicas(validators) ? writeFile(mark, '') : rm(mark, { force: true })).catch(() => undefined);
}
