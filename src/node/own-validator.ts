/** Which validator this node is. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { ChainError } from '../errors/chain-error.ts';
import type { LoadedGenesis } from '../ledger/index.ts';
import type { Validator } from '../types/chain.ts';
import type { NodeConfig } from '../config/config.ts';
import type { ConsensusHost } from '../replica/host.ts';
import { checkIdentity, loadIdentity, type NodeIdentity } from '../config/identity.ts';
import { unregisteredValidator } from '../replica/signing/joining.ts';

/**
 * This node's entry before the chain is open: the state on disk may name newer keys than the genesis; without data, the genesis is used. Throws
 * NODE_NOT_A_VALIDATOR, and the errors of `loadIdentity` and `checkIdentity`.
 */
export function initialIdentity(
  config: NodeConfig,
  { genesis }: LoadedGenesis,
): { readonly identity: NodeIdentity; readonly self: Validator } {
  const first = genesis.validators.find(({ org }) => org === config.org);
  const isNew = !existsSync(join(config.dataDir, 'db'));
  if (first === undefined && isNew && !config.joining)
    throw new ChainError('NODE_NOT_A_VALIDATOR', { org: config.org });
  const identity = loadIdentity(config);
  if (first !== undefined && isNew && !config.joining) checkIdentity(identity, first);
  return { identity, self: first ?? unregisteredValidator(config, identity) };
}

/** Throws NODE_NOT_A_VALIDATOR. */
export function registeredIn({ app }: ConsensusHost, org: string): Validator {
  const found = app.info().validators.find((validator) => validator.org === org);
  if (found === undefined) throw new ChainError('NODE_NOT_A_VALIDATOR', { org });
  return found;
}
