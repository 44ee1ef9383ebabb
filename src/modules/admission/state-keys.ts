import type { Hash, StateKey, LeafIndex, OrgId } from '../../types/brand.ts';
import type { Sha256 } from '../../ports/crypto.ts';
import type { ChangeAttributes, ObjectPlace } from '../../types/change.ts';
import { stateKey } from '../../ledger/state/state-key.ts';
import type { Expiring, ExpiringByHeight } from '../../execution/documents.ts';
import type { SpoolHead, SpoolTotals } from './types.ts';
import type { GrantList, SessionGrant } from '../../types/grant.ts';
import type { Proposal, ProposalDetails } from '../proposals/types.ts';

export const clusterKeyIdKey = (cluster: string) => `cluster-key/${cluster}` as StateKey<{ readonly keyId: Hash }>;
/** Its body, if refusals created it; see `gathering.ts`. */
export const gatheredKey = (id: number) => `proposal/${id}/gathered` as StateKey<GatheredDocument>;
/** Exists while a release that went back to a baseline may still be rolled back. */
export const rolledBackKey = (proposal: number) => `rolled-back/${proposal}` as StateKey<Expiring>;
export const pairKey = (hash: Hash) => `pair/${hash}` as StateKey<PairDocument>;
/** The reservation that an admission belongs to, while it lasts. */
export const decisionKey = (leaf: number) => `decision/${leaf}` as StateKey<DecisionDocument>;
/** See `overtaking.ts`. */
export const overtakingKey = (leaf: number) => `overtaking/${leaf}` as StateKey<OvertakingDocument>;
export const unconfirmedKey = (cluster: string) => `unconfirmed/${cluster}` as StateKey<UnconfirmedDocument>;
/** The last summary of a node's repeated refusals. */
export const refusalsKey = (cluster: string, node: string) =>
  `refusals/${cluster}/${node}` as StateKey<RefusalsDocument>;
export const observerKey = (cluster: string, node: string) =>
  `observer/${cluster}/${node}` as StateKey<ObserverDocument>;
/** The last recorded entry of one spool of a node, and the totals of all its spools. */
export const spoolKey = (node: string, spool: string) => `spool/${node}/${spool}` as StateKey<SpoolHead>;
export const spoolsKey = (node: string) => `spools/${node}` as StateKey<SpoolTotals>;

export function objectKey(sha256: Sha256, change: ChangeAttributes): StateKey<LeafDocument> {
  return stateKey(sha256, 'object', ...objectParts(change));
}

export function namespaceKey(sha256: Sha256, change: ChangeAttributes): StateKey<LeafDocument> {
  return stateKey(sha256, 'namespace', change.cluster, change.namespace);
}

/** See `recreation.ts`. */
export function deletedKey(sha256: Sha256, change: ObjectPlace): StateKey<DeletedDocument> {
  return stateKey(sha256, 'deleted', ...objectParts(change));
}

/** Current reservations for changes of one object. */
export function reservationKey(sha256: Sha256, change: ChangeAttributes): StateKey<readonly Held[]> {
  return stateKey(sha256, 'reserved', ...objectParts(change));
}

export function objectParts({ cluster, group, resource, namespace, name }: ObjectPlace): readonly string[] {
  return [cluster, group, resource, namespace, name];
}

/** Stored under `proposal/<id>/gathered`, from app version 3 on. */
export interface GatheredDocument {
  readonly untilMs: number;
  readonly lastMs: number;
  readonly details: ProposalDetails;
  /** That of all its requests: see `MutationPayload`. */
  readonly imperative?: string;
}

export interface PairDocument extends Expiring, Partial<ExpiringByHeight> {
  readonly waiting: readonly PendingAttestation[];
}

/** Stored under `decision/<leaf>`: the reservation that an admission belongs to. */
export interface DecisionDocument {
  readonly proposal: number;
  readonly change: number;
}

/** Stored under `overtaking/<leaf>`: the waiting changes that this admission overtakes if it is stored. From app version 8 on. */
export interface OvertakingDocument extends Expiring {
  readonly overtaken: readonly { readonly proposal: number; readonly changes: readonly number[] }[];
}

/** Stored under `unconfirmed/<cluster>`: emergency changes that overtake something. They have no reservation that would make observers report. */
export interface UnconfirmedDocument extends Expiring {
  readonly decisions: readonly {
    readonly leaf: LeafIndex;
    readonly atMs: number;
    readonly persistedBy: readonly OrgId[];
  }[];
}

export interface RefusalsDocument {
  readonly untilMs: number;
  readonly timeMs: number;
}

/** Stored under `observer/<cluster>/<node>`. */
export interface ObserverDocument {
  readonly sequence: number;
  /** Whether it saw the cluster, and when it said so. Absent unless the cluster has a release, or the observer was blind. */
  readonly sight?: { readonly sees: boolean; readonly atMs: number };
}

export interface LeafDocument {
  readonly leaf: number;
}

/** Stored under `deleted/<object>`: the approved deletion that may be the first step of a recreation. From app version 8 on. */
export interface DeletedDocument extends Expiring {
  readonly proposal: number;
  readonly index: number;
}

/** Stored under `reserved/<object>`: reservations for changes of one object, with all their admissions. */
export interface Held extends DecisionDocument {
  readonly decisions: readonly number[];
}

export interface PendingAttestation {
  readonly hook: string;
  readonly org: OrgId;
  readonly tx: Hash;
  readonly leaf: LeafIndex;
  readonly notAfterMs: number;
  /** For a mutation that names a block. Counted from the block of the witness, so that the newest one waits longest, whatever it names. */
  readonly untilHeight?: number;
}

/**
 * Stored under `helm/<release, policy>`: the proposal whose first change was stored last. The proposer states the name of the release, so a proposal speaks for it only
 * under the policies that voted: votes for a development namespace end no grant in production.
 */
export interface HelmReleaseDocument extends Pick<Proposal, 'id' | 'requirements'>, Pick<GrantList, 'deployer'> {
  /** Null from app version 11 on if there is none. Earlier versions may not have known the member. */
  readonly deployerMember?: Proposal['deployerMember'] | null;
  /** Whether voters named the deployer with `--applier`. From app version 12 on. */
  readonly isApplier?: boolean;
  /** After an uninstallation, no unchanged upgrade needs the Secrets. */
  readonly storageEndMs?: number;
}

export function helmReleaseKey(
  sha256: Sha256,
  cluster: string,
  release: Pick<ObjectPlace, 'namespace' | 'name'>,
  policy: string,
): StateKey<HelmReleaseDocument> {
  return stateKey(sha256, 'helm', cluster, release.namespace, release.name, policy);
}

/** Stored under `follow-up/<object>`: the proposals that list the object, newest first. */
interface FollowUpDocument extends Expiring {
  readonly listed: readonly Listed[];
}

export const followUpKey = (object: Hash) => `follow-up/${object}` as StateKey<FollowUpDocument>;

export interface Listed {
  readonly proposal: number;
  readonly uses: number;
}

/** The first use of an approval that has the grant `attach` or `discard`. From app version 11 on. */
export interface Session extends DecisionDocument {
  /** The leaf that admitted it, and the uid and containers of that request. */
  readonly decision: LeafIndex;
  readonly uid: string;
  readonly containers: readonly string[];
  /** The grants that later writes have not ended. */
  readonly names: readonly SessionGrant[];
}

/** The sessions of the Pods with one name, oldest first. */
export function sessionsKey(
  sha256: Sha256,
  pod: ObjectPlace,
): StateKey<Expiring & { readonly sessions: readonly Session[] }> {
  return stateKey(sha256, 'sessions', ...objectParts(pod));
}
