import type { ClusterId, Hash, LeafIndex, OrgId } from '../../types/brand.ts';
import type { AttestedContent } from '../../types/change.ts';
import type { NodePayload } from '../../types/payload-base.ts';
import type { GateScope } from '../../types/zone.ts';

/**
 * A change that avoided the log, or the end of this state. Signed by the txKey of the node of an observing organisation. Natural key (cluster,
 * finding, subject, episode, node, sequence): all observers report under the same finding, and may add facts later.
 */
export interface FindingPayload extends NodePayload, Omit<FindingReport, 'org' | 'leaf'> {
  readonly kind: 'finding';
  readonly cluster: ClusterId;
  readonly finding: FindingKind;
  readonly subject: string;
  readonly episode: number;
  readonly detail: string;
  /** Objects that this node did not name before, at most 50 in each report. `objectCount` is the total. */
  readonly objects: readonly FoundObject[];
}

/**
 * The entries of the webhooks that an observer found in the cluster, if the chain expects none yet or has announced another one. Natural key (cluster,
 * node, sequence).
 */
export interface GuardSeenPayload extends NodePayload {
  readonly kind: 'guard-seen';
  readonly cluster: ClusterId;
  readonly sequence: number;
  readonly hooks: readonly SeenHook[];
  readonly throughVersion: string;
}

/**
 * How a change avoided the log. `webhook`: the entry of a webhook is missing or has unexpected content; `canary`: a webhook admitted its canary, or does
 * not answer; `unattributed`: an object without an admitted record, or with other content than its record; `failed-open`: the API server admitted a
 * change although a webhook did not answer; `unasked`: it admitted a change without calling any webhook, or had no gate for a time; `impersonation`: somebody wrote under the name of
 * a control-plane actor, or of a user whom a policy excludes; `guard`: the admission policy that protects the webhook configuration is missing or
 * changed; `refused-write`: the signers of the store refused a batch of the organisation that is its subject.
 */
export const FINDING_KINDS = [
  'webhook',
  'canary',
  'unattributed',
  'failed-open',
  'unasked',
  'impersonation',
  'guard',
  'refused-write',
] as const;
export type FindingKind = (typeof FINDING_KINDS)[number];

/** `SEEN`: fewer than min(f+1, observers) organisations have signed it. `SEEN` and `CONFIRMED` are open. */
export type FindingState = 'SEEN' | 'CONFIRMED' | 'RATIFIED' | 'REPAIRED';

export type FoundReason =
  | 'no-record'
  | 'other-content'
  | 'content-withheld'
  | 'unjustified'
  | 'deleted'
  | 'failed-open'
  | 'unasked'
  | 'impersonated';

/** One object of a finding. */
export interface FoundObject {
  readonly group: string;
  readonly resource: string;
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly resourceVersion: string;
  readonly reason: FoundReason;
  /** Of this version of an unattributed object; a ratification makes it the accepted state. From version 10 on. */
  readonly content?: AttestedContent;
  /** What those who ratify it read. From version 10 on. */
  readonly snapshots?: FoundSnapshots;
}

/** Hashes of the bodies that show an object before and after a bypass. A side is absent if the observer lacks it. */
export interface FoundSnapshots {
  /** Null if the object is new. */
  readonly before?: Hash | null;
  readonly after?: Hash;
}

/** One side of `FoundSnapshots`. Observers may agree on one side only, if some were away before the bypass. */
export interface ListedSnapshot {
  /** Its index among the objects of the finding. */
  readonly object: number;
  readonly side: keyof FoundSnapshots;
  readonly body: Hash | null;
  /** The organisations that attested it. */
  readonly by: readonly OrgId[];
}

/** An object as a finding lists it. */
export interface ListedObject extends Omit<FoundObject, 'content' | 'snapshots'> {
  /** The organisations that named it. */
  readonly by: readonly OrgId[];
  /** The block time of the first report that named it. From version 8 on. */
  readonly reportedMs?: number;
}

/** Kept apart from the object, so that observers who differ only in the content still confirm the object. */
export interface ListedContent {
  /** Its index among the objects of the finding. */
  readonly object: number;
  readonly content: AttestedContent;
  /** The organisations that attested it. */
  readonly by: readonly OrgId[];
}

/** What an observer had compared when it signed. */
export interface FindingCoverage {
  /** Since when the observer follows the cluster without a gap, by its own clock, in milliseconds. About the gate: when it last saw that, before an outage. */
  readonly sinceMs: number;
  readonly compared: number;
}

/** The latest report of one organisation's observer on a finding. */
export interface FindingReport {
  readonly org: OrgId;
  readonly leaf: LeafIndex;
  /** Increases with each report of this node in the episode, from 1. */
  readonly sequence: number;
  /** False: the observer looked, and the cluster is as expected. */
  readonly holds: boolean;
  /** Hash of the current content instead of the expected one; empty if there is none. */
  readonly value: string;
  readonly objectCount: number;
  readonly throughVersion: string;
  readonly coverage: FindingCoverage | null;
}

/** As stored in the state tree under `finding/<cluster>/<id>`. Times are block times in milliseconds. */
export interface Finding {
  readonly v: 1;
  /** Starts with 1 in each cluster. */
  readonly id: number;
  readonly cluster: ClusterId;
  readonly kind: FindingKind;
  /** Name of the webhook, `objects`, the user whose name was used, or the organisation that sent a batch. */
  readonly subject: string;
  /** Number of this finding among those of the same kind and subject, from 1. */
  readonly episode: number;
  readonly state: FindingState;
  readonly openedMs: number;
  readonly openedLeaf: LeafIndex;
  readonly confirmedMs: number | null;
  readonly closedMs: number | null;
  /** The description of the first observer. Others may have seen more. */
  readonly detail: string;
  readonly reports: readonly FindingReport[];
  /** The first 50 reported objects. The reports contain the total number. */
  readonly objects: readonly ListedObject[];
  /** At most one for each object and organisation. Absent if there is none. */
  readonly contents?: readonly ListedContent[];
  /** At most one for each object, side and organisation. Absent if there is none. */
  readonly snapshots?: readonly ListedSnapshot[];
  /** The proposal that ratified it, from version 10 on; null otherwise. */
  readonly proposal: number | null;
  /** Set if its ratification has accepted only the listed objects, and no older versions of others. From version 12 on. */
  readonly onlyListed?: true;
}

/** The facts on which min(f+1, observers) organisations agree. A ratification accepts these. */
export interface FindingFacts {
  readonly id: number;
  readonly cluster: ClusterId;
  readonly kind: FindingKind;
  readonly subject: string;
  readonly episode: number;
  /** Hash of the content in the cluster instead of the expected one; empty if there is none, or if too few organisations agree. */
  readonly value: string;
  readonly objectCount: number;
  /** Everything up to this resourceVersion was compared; empty if too few organisations did this. */
  readonly throughVersion: string;
  readonly objects: readonly FoundObject[];
}

/** The address where the API server calls a webhook, and the authority of its certificates there. Only the installation knows this part of an entry. */
export interface HookClient {
  readonly url: string;
  /** PEM in standard base64, as in the webhook configuration. */
  readonly caBundle: string;
}

/** Hashes of an entry as an observer found it: of the whole entry, and of its address and authority. */
export interface SeenHook {
  readonly name: string;
  readonly hash: Hash;
  readonly client: Hash;
}

export interface ExpectedHook {
  readonly name: string;
  readonly hash: Hash;
  /** Hashes of addresses and authorities that a vote announced, in the order in which they will be used. */
  readonly announced: readonly Hash[];
}

/** As stored under `guard/<cluster>`. Observers compare the cluster with it. */
export interface ExpectedHooks {
  readonly v: 1;
  readonly cluster: ClusterId;
  /** The expected entry of each webhook, sorted by name. */
  readonly hooks: readonly ExpectedHook[];
  /** Objects that have not changed since this resourceVersion are accepted as they are. */
  readonly throughVersion: string;
  readonly sinceMs: number;
  /** Reports of webhooks without an expected entry, one for each organisation. */
  readonly seen: readonly {
    readonly org: OrgId;
    readonly hooks: readonly SeenHook[];
    readonly throughVersion: string;
  }[];
}

/** The scope that an observer derives from the record and the policies. From version 8 on. Natural key (cluster, node, sequence). */
export interface ScopeSeenPayload extends NodePayload, Pick<ScopePeriod, 'scope' | 'isInstalled'> {
  readonly kind: 'scope-seen';
  readonly cluster: ClusterId;
  readonly sequence: number;
  /** The number of the period that it would begin. */
  readonly period: number;
  /** The cluster's resourceVersion at the time of the report. */
  readonly throughVersion: string;
}

/** As stored under `scope/<cluster>/<number>`, from 0. */
export interface ScopePeriod {
  readonly scope: GateScope;
  /** Whether the entries of every webhook covered it. */
  readonly isInstalled: boolean;
  /** The last resourceVersion before the period. */
  readonly sinceVersion: string;
  /** The time of the block that stored it. */
  readonly sinceMs: number;
}

/** As stored under `scope/<cluster>`. */
export interface ScopeHistory {
  readonly periods: number;
  /** The number of the newest period whose scope was installed. */
  readonly lastInstalled: number | null;
  /** For the next period, one for each organisation. */
  readonly reports: readonly { readonly org: OrgId; readonly hash: Hash; readonly throughVersion: string }[];
}

declare module '../../types/transaction.ts' {
  interface Payloads {
    finding: FindingPayload;
    'guard-seen': GuardSeenPayload;
    'scope-seen': ScopeSeenPayload;
  }
}

declare module '../../types/config-change.ts' {
  interface ConfigChanges {
    /**
     * Announces other addresses or authorities of a webhook, in this order. Each is valid next to the expected one until observers have seen it, and then
     * replaces it. `replaces` is the hash of the currently expected one.
     */
    'guard-put': {
      readonly type: 'guard-put';
      readonly cluster: ClusterId;
      readonly hook: string;
      readonly announced: readonly HookClient[];
      readonly replaces: Hash;
    };
    /** Accepts a finding as it is. `replaces` is the hash of its facts, so that later facts are not accepted with it. */
    'finding-ratify': {
      readonly type: 'finding-ratify';
      readonly cluster: ClusterId;
      readonly finding: number;
      readonly replaces: Hash;
    };
  }
}
