import type { Hash } from '../types/brand.ts';
import type { Sha256 } from '../ports/crypto.ts';
import { stateKey } from '../ledger/state/state-key.ts';

/** Keys of the state that all modules read; each module has its own in its `state-keys.ts`. Names of objects and users may be long or contain any character: `stateKey` limits them. */
export const KEY = {
  meta: 'meta',
  params: 'params',
  configPolicy: 'config-policy',
  validators: 'validators',
  orgs: 'list/orgs',
  policies: 'list/policies',
  clusters: 'list/clusters',
  due: 'due/list',
} as const;

/** Keys that leave the state at the start of this block. */
export const heightExpiryKey = (height: number): string => `passing/${height}`;
export const userBindingsKey = (cluster: string): string => `list/bindings/${cluster}`;
export const orgKey = (org: string): string => `org/${org}`;
export const clusterKey = (cluster: string): string => `cluster/${cluster}`;
/** A version that a vote on exemptions made. No record contains it, and evidence of its approvals needs it. */
export const policyVersionKey = (digest: string): string => `policy-version/${digest}`;
export const policyKey = (name: string): string => `policy/${name}`;
/** A body that was erased by vote. */
export const tombstoneKey = (body: Hash): string => `tombstone/${body}`;
export const naturalKeyKey = (hash: Hash): string => `nk/${hash}`;
export const expiryQueueKey = (horizonMs: number): string => `expiry/${horizonMs}`;
export const expiryEntryKey = (horizonMs: number, sequence: number): string => `expiry/${horizonMs}/${sequence}`;

export function userBindingKey(sha256: Sha256, cluster: string, user: string): string {
  return stateKey(sha256, 'binding', cluster, user);
}
