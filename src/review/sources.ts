/** All that a review reads from outside. The plugin provides it from its session, and any other program can provide its own. */
import type { ChainReader } from '../client/reader.ts';
import type { BodyRequest, CommandRequest, DetailsRequest } from '../client/signed-request.ts';
import { orUndefined } from '../errors/or-undefined.ts';
import type { ClusterId, Hash, OrgId } from '../types/brand.ts';
import type { Validator } from '../types/chain.ts';
import type { ClusterReader } from './cluster/reader.ts';

/** The chain, as anybody may read it. */
export interface ChainAccess {
  /** Verifies every answer. */
  readonly reader: ChainReader;
  readonly nowMs: () => number;
  /** Those of the next block. Afterwards the reader knows their addresses. */
  readonly validators: () => Promise<readonly Validator[]>;
}

/** The member in whose name contents are fetched. The nodes decide what that member may read. */
export interface Requester {
  readonly org: OrgId;
  /** `audience` is the certificate of the node that is asked. */
  readonly signRequest: (content: BodyRequest | CommandRequest | DetailsRequest, audience: Hash) => Promise<Uint8Array>;
}

/** The clusters that the reader of a review can ask. A voter needs none: the review then says what it could not check. */
export interface Clusters {
  /** The registered cluster that the reader works in, if that is clear. */
  readonly current: () => Promise<ClusterId | undefined>;
  /** By default the current one. Undefined if the reader has no access to it; a ChainError says why. */
  readonly open: (name?: string) => ClusterReader | undefined;
}

export interface Sources extends ChainAccess {
  /** May ask for a passphrase, so it is called only to read contents. Undefined if the reader is no member. */
  readonly requester: () => Promise<Requester | undefined>;
  readonly clusters?: Clusters;
  /** The keys that the reader holds, to notice one person who votes for several organisations. */
  readonly ownKeyIds?: () => Promise<ReadonlySet<string>>;
}

/** Undefined if the reader has no access to it, for whatever reason. */
export const reachableCluster = ({ clusters }: Sources, name: string): Promise<ClusterReader | undefined> =>
  Promise.try(() => clusters?.open(name)).catch(orUndefined);
