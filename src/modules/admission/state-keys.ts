import type { Hash } from '../../types/brand.ts';
import type { Sha256 } from '../../ports/crypto.ts';
import type { ChangeAttributes, ObjectPlace } from '../../types/change.ts';
import { stateKey } from '../../ledger/state/state-key.ts';

export const clusterKeyIdKey = (cluster: string): string => `cluster-key/${cluster}`;
/** Its body, if refusals created it; see `gathering.ts`. */
export const gatheredKey = (id: number): string => `proposal/${id}/gathered`;
export const witnessedKey = (object: Hash): string => `witnessed/${object}`;
/** Exists while a release that went back to a baseline may still be rolled back. */
export const rolledBackKey = (proposal: number): string => `rolled-back/${proposal}`;
export const rolloutKey = (proposal: number): string => `rollout/${proposal}`;
export const followUpKey = (object: Hash): string => `follow-up/${object}`;
export const pairKey = (hash: Hash): string => `pair/${hash}`;
/** The reservation that an admission belongs to, while it lasts. */
export const decisionKey = (leaf: number): string => `decision/${leaf}`;
/** Where an admitted change is noted for `binding: result`, while it may turn out that it was never stored. */
export const notedKey = (leaf: number): string => `noted/${leaf}`;
/** See `overtaking.ts`. */
export const overtakingKey = (leaf: number): string => `overtaking/${leaf}`;
export const unconfirmedKey = (cluster: string): string => `unconfirmed/${cluster}`;
/** The last summary of a node's repeated refusals. */
export const refusalsKey = (cluster: string, node: string): string => `refusals/${cluster}/${node}`;
export const observerKey = (cluster: string, node: string): string => `observer/${cluster}/${node}`;
/** The last recorded entry of one spool of a node, and the totals of all its spools. */
export const spoolKey = (node: string, spool: string): string => `spool/${node}/${spool}`;
export const spoolsKey = (node: string): string => `spools/${node}`;

export function objectKey(sha256: Sha256, change: ChangeAttributes): string {
  return stateKey(sha256, 'object', ...objectParts(change));
}

export function namespaceKey(sha256: Sha256, change: ChangeAttributes): string {
  return stateKey(sha256, 'namespace', change.cluster, change.namespace);
}

/** See `grants/helm.ts`. */
export function helmReleaseKey(
  sha256: Sha256,
  cluster: string,
  release: Pick<ObjectPlace, 'namespace' | 'name'>,
  policy: string,
): string {
  return stateKey(sha256, 'helm', cluster, release.namespace, release.name, policy);
}

/** See `recreation.ts`. */
export function deletedKey(sha256: Sha256, change: ObjectPlace): string {
  return stateKey(sha256, 'deleted', ...objectParts(change));
}

/** Current reservations for changes of one object. */
export function reservationKey(sha256: Sha256, change: ChangeAttributes): string {
  return stateKey(sha256, 'reserved', ...objectParts(change));
}

/** The approved results of one object: see `history.ts`. */
export function resultKey(sha256: Sha256, change: ObjectPlace): string {
  return stateKey(sha256, 'result', ...objectParts(change));
}

/** The last changes that deleted all objects of a namespace, a group or a resource. */
export function emptiedKey(
  sha256: Sha256,
  cluster: string,
  {
    namespace = '',
    group = '',
    resource = '',
  }: { readonly [part in 'namespace' | 'group' | 'resource']?: string | undefined },
): string {
  return stateKey(sha256, 'emptied', cluster, namespace, group, resource);
}

function objectParts({ cluster, group, resource, namespace, name }: ObjectPlace): readonly string[] {
  return [cluster, group, resource, namespace, name];
}
