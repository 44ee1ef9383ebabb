import type { Hash, StateKey, OrgId, ClusterId } from '../types/brand.ts';
import type { Sha256 } from '../ports/crypto.ts';
import { stateKey } from '../ledger/state/state-key.ts';
import type { Topic } from '../ledger/topics.ts';
import type { ChainParams, ConfigPolicy, Validator, Organisation, ClusterRecord, UserBinding } from '../types/chain.ts';
import type { ExpiringByHeight, Expiring } from './documents.ts';
import type { Policy } from '../governance/policy.ts';

/** Keys of the state that all modules read; each module has its own in its `state-keys.ts`. Names of objects and users may be long or contain any character: `stateKey` limits them. */
export const KEY = {
  meta: 'meta' as StateKey<Meta>,
  params: 'params' as StateKey<ChainParams>,
  configPolicy: 'config-policy' as StateKey<ConfigPolicy>,
  validators: 'validators' as StateKey<readonly Validator[]>,
  orgs: 'list/orgs' as StateKey<readonly OrgId[]>,
  policies: 'list/policies' as StateKey<readonly string[]>,
  clusters: 'list/clusters' as StateKey<readonly ClusterId[]>,
  due: 'due/list' as StateKey<{ readonly due: readonly Due[] }>,
  topics: 'topics' as StateKey<TopicsStart>,
} as const;

/** The newest record of a topic. */
export const topicKey = (topic: Topic) => `topic/${topic}` as StateKey<{ readonly leaf: number }>;

/** `general`: not about the objects of one cluster. `troubled`: somebody voted against it, or it missed its effect. */
export type ProposalList = 'general' | 'troubled';
/** One document of a list covers so many ids, which bounds its size. */
export const PROPOSALS_PER_LIST = 1_024;
/** The part of the list that would have this id; ascending. */
export const proposalListKey = (list: ProposalList, id: number) =>
  `proposals/${list}/${Math.floor(id / PROPOSALS_PER_LIST)}` as StateKey<readonly number[]>;

/** Keys that leave the state at the start of this block. */
export const heightExpiryKey = (height: number) =>
  `passing/${height}` as StateKey<readonly StateKey<Partial<ExpiringByHeight>>[]>;
export const userBindingsKey = (cluster: string) => `list/bindings/${cluster}` as StateKey<readonly string[]>;
export const orgKey = (org: string) => `org/${org}` as StateKey<Organisation>;
export const clusterKey = (cluster: string) => `cluster/${cluster}` as StateKey<ClusterRecord>;
/** A version that a vote on exemptions made. No record contains it, and evidence of its approvals needs it. */
export const policyVersionKey = (digest: string) => `policy-version/${digest}` as StateKey<Policy>;
export const policyKey = (name: string) => `policy/${name}` as StateKey<PolicyDocument>;
/** A body that was erased by vote. */
export const tombstoneKey = (body: Hash) => `tombstone/${body}` as StateKey<{ readonly height: number }>;
export const naturalKeyKey = (hash: Hash) => `nk/${hash}` as StateKey<NaturalKeyDocument>;
export const expiryQueueKey = (horizonMs: number) => `expiry/${horizonMs}` as StateKey<Queue>;
export const expiryEntryKey = (horizonMs: number, sequence: number) =>
  `expiry/${horizonMs}/${sequence}` as StateKey<Entry>;

export function userBindingKey(sha256: Sha256, cluster: string, user: string): StateKey<UserBinding> {
  return stateKey(sha256, 'binding', cluster, user);
}

/** The deleted mapping of a member's user. A removal deletes it with the member, whose rights from approvals must still end. From app version 10 on. */
export function formerUserBindingKey(sha256: Sha256, cluster: string, user: string): StateKey<UserBinding> {
  return stateKey(sha256, 'former-binding', cluster, user);
}

export interface Meta {
  readonly height: number;
  readonly timeMs: number;
  /** Id of the last proposal. */
  readonly proposals: number;
  readonly appVersion: number;
}

/** Where the links of topics and the lists of proposals begin. */
interface TopicsStart {
  readonly fromLeaf: number;
  readonly fromProposal: number;
}

/** A transition that only depends on time. `id` names it: `<proposal>/<what>[/<change>]`. */
export interface Due {
  readonly dueMs: number;
  readonly id: string;
}

/** As stored under `policy/<name>`. */
export interface PolicyDocument extends Policy {
  readonly sinceHeight: number;
}

/** Stored under `nk/<hash>`, until the transaction could not be executed any more. */
export interface NaturalKeyDocument extends Partial<Expiring & ExpiringByHeight> {
  readonly tx: Hash;
  readonly leaf: number;
}

export interface Queue {
  readonly head: number;
  readonly tail: number;
}

export interface Entry {
  untilMs: number;
  readonly keys: StateKey<Partial<Expiring>>[];
}
