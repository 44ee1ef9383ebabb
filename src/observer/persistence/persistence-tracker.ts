// This file finds out whether an approved change was really stored. A webhook never learns that, and a quota, another
// webhook or a conflict can still stop a write that the gate has admitted. So the node watches the cluster, compares
// each new version of the object with what was admitted, and reports the outcome in a transaction.
// src/modules/admission/observation.ts executes that report.

import {
  CustomResource,
  DEFINITIONS,
  hasAllocations,
  isEviction,
  isPod,
  textAt,
  withDrawnNames,
  type AttestContext,
  hidesPasswords,
  withHiddenPasswords,
} from '../../change/index.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import type { ObservedResult } from '../../modules/admission/types.ts';
import type { LeafIndex } from '../../types/brand.ts';
import { TokenBucket } from '../../math/token-bucket.ts';
import { readObject, readRevision } from '../../kube/consistent-read.ts';
import { unlessForbidden } from '../drift/deletion.ts';
import { GovernedWatches, type WatchesDeps } from '../watch/governed-watches.ts';
import type { DetectorHealth } from '../health.ts';
import { holderName } from '../watch/name-holders.ts';
import { contentHash, objectPairOf } from '../watch/normalised-object.ts';
import type { Seen } from '../watch/object-history.ts';
import { hasRead, type ResourceWatch } from '../watch/resource-watch.ts';
import type { Turns } from '../turns.ts';

/**
 * After a decision, an API server may still store the object until its request times out, which takes 60 seconds. Only
 * a read that starts later than this can show that the object will never be stored.
 */
export const settledAfterMs = 65_000;
/** We assume that the time of a block and this node's clock differ by less than this. */
export const clockSlackMs = 500;
const evaluateIntervalMs = 500;
/** A report that did not reach the log is sent again after this long. */
const retryMs = 5_000;
/**
 * Each report costs a record, and often a whole block. This limit lets a single change be reported at once, while a
 * large release is reported in batches. A report takes a token for each of its changes, or all that are left.
 */
const REPORT_RATE = { atOnce: 20, perSecond: 1 };

/** An admitted change whose approval stays reserved until observers report on it. */
export interface PendingDecision {
  readonly decision: LeafIndex;
  readonly attributes: ChangeAttributes;
  /** True if observers attested the change themselves, after finding it in the cluster. */
  readonly isSeen: boolean;
  /** The body of the admitted request, or undefined if it is a CREATE, or this node does not have it yet. */
  readonly body: Uint8Array | undefined;
  readonly decidedMs: number;
  /**
   * True for an emergency change, which has no reservation. We report such a change only if it was stored, because the
   * record of a ticket may be written long after its change.
   */
  readonly isEmergency?: true;
}

interface Deps extends WatchesDeps {
  readonly pending: () => readonly PendingDecision[];
  /** Signs and submits a report. Resolves once the report is in the log, or its outcome is known to be uncertain. */
  readonly publish: (results: readonly ObservedResult[]) => Promise<unknown>;
  readonly turns?: Turns;
  readonly health: Pick<DetectorHealth, 'update' | 'failed'>;
}

/** The outcome of one decision. */
type Outcome = Omit<ObservedResult, 'decision'>;

/**
 * Determines whether admitted changes were stored. It watches every version of the governed resources. For each
 * reservation, it reports either that exactly the admitted object was stored, or that it was not and never will be.
 * Sometimes it cannot know, because it was down when the next version of the object was written. It then reports
 * nothing, and the reservation ends as UNCERTAIN.
 */
export class PersistenceTracker {
  readonly watches: GovernedWatches;
  readonly #deps: Deps;
  /** The decisions that we have reported recently, and should not report again yet. */
  readonly #reported = new Set<number>();
  /** The time at which we first saw each pending decision, on a monotonic clock. */
  readonly #firstSeenMs = new Map<number, number>();
  /**
   * For each admitted CREATE whose object is missing, the revision that the watch must reach to prove that the object
   * never existed.
   */
  readonly #absentAt = new Map<number, bigint>();
  readonly #reports = new TokenBucket(REPORT_RATE, performance.now());
  #timer: NodeJS.Timeout | undefined;
  #soon: NodeJS.Timeout | undefined;
  #working = false;
  #stopped = false;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.watches = new GovernedWatches(deps, () => this.#evaluateSoon());
  }

  start(): void {
    this.#timer = setInterval(() => void this.evaluate(), evaluateIntervalMs);
    void this.evaluate();
  }

  stop(): void {
    this.#stopped = true;
    clearInterval(this.#timer);
    clearTimeout(this.#soon);
    this.watches.stop();
  }

  async evaluate(): Promise<void> {
    if (this.#working || this.#stopped || this.#reports.left(performance.now()) < 1) return;
    this.#working = true;
    try {
      const pending = this.#deps.pending();
      await this.watches.follow(pending.map(({ attributes }) => attributes));
      const awaited = new Set(pending.map(({ attributes }) => attributes.uid));
      this.watches.maintain((uid) => awaited.has(uid));
      this.#noteFirstSeen(pending);
      const results: ObservedResult[] = [];
      for (const decision of pending) {
        if (this.#reported.has(decision.decision)) continue;
        const result = await this.#judge(decision);
        if (result?.persisted === false && decision.isEmergency) this.#reported.add(decision.decision);
        else if (result !== null && this.#deps.turns?.isDue(`decision ${decision.decision}`) !== false)
          results.push({ decision: decision.decision, ...result });
      }
      for (const known of this.#reported)
        if (!pending.some(({ decision }) => decision === known)) this.#reported.delete(known);
      if (results.length > 0) {
        for (const { decision } of results) this.#reported.add(decision);
        const nowMs = performance.now();
        this.#reports.take(Math.min(results.length, this.#reports.left(nowMs)), nowMs);
        await this.#deps.publish(results);
        setTimeout(() => results.forEach(({ decision }) => this.#reported.delete(decision)), retryMs).unref();
      }
      this.#deps.health.update('approvals');
    } catch (error) {
      this.#deps.health.failed('approvals', error);
    } finally {
      this.#working = false;
    }
  }

  #noteFirstSeen(pending: readonly PendingDecision[]): void {
    const decisions = new Set<number>(pending.map(({ decision }) => decision));
    for (const map of [this.#firstSeenMs, this.#absentAt])
      for (const known of map.keys()) if (!decisions.has(known)) map.delete(known);
    for (const decision of decisions)
      if (!this.#firstSeenMs.has(decision)) this.#firstSeenMs.set(decision, performance.now());
  }

  #evaluateSoon(): void {
    if (this.#soon !== undefined || this.#stopped) return;
    this.#soon = setTimeout(() => {
      this.#soon = undefined;
      void this.evaluate();
    }, 20);
  }

  async #judge(decision: PendingDecision): Promise<Outcome | null> {
    const { attributes, body, isSeen } = decision;
    const watch = this.watches.get(attributes);
    if (watch === undefined || !watch.isSynced) return null;
    const { history } = watch;
    const { uid, operation, resourceVersion } = attributes;
    if (isEviction(attributes)) return this.#judgeEviction(decision, watch);
    if (operation === 'CREATE') {
      const seen = history.first(uid);
      if (seen.kind === 'version') return { persisted: true, uid, resourceVersion: seen.resourceVersion };
      return this.#neverStored(decision, watch);
    }
    const next = history.after(uid, resourceVersion);
    if (next.kind === 'unchanged') return this.#neverStored(decision, watch);
    if (operation === 'DELETE') {
      // Without a grace period, the API server marks a Pod, asks the gate again, and then removes the Pod. A report in
      // between would spend the approval, and the Pod would stay Terminating.
      const isHalfDone = isPod(attributes) && history.awaitsRemoval(uid) && !this.#isSettled(decision.decision);
      return isHalfDone ? null : judgeDelete(uid, next, history.current(uid));
    }
    if (isSeen && next.kind === 'version') return { persisted: true, uid, resourceVersion: next.resourceVersion };
    if (body === undefined) return null;
    const context = this.#deps.attestContext();
    if (context === undefined) return null;
    const expected = expectedContent(attributes, body, context);
    if (next.kind === 'version')
      return {
        persisted:
          isSame(attributes, expected, next, history.contentAt(uid, resourceVersion)) ||
          (await this.#isConverted(attributes, body, next.content, context)),
        uid,
        resourceVersion: next.resourceVersion,
      };
    // The version after the base may have been missed. But if the object is now as it was admitted, it was stored.
    const current = history.current(uid);
    const isStored = current.kind === 'version' && expected.kind === 'content' && current.content === expected.hash;
    return isStored ? { persisted: true, uid, resourceVersion: current.resourceVersion } : null;
  }

  /**
   * True if the admitted custom resource has this content after being converted to its storage version and back. The
   * schema of that version may differ, so the conversion can change the object.
   */
  async #isConverted(
    { group, version, resource, subresource }: ChangeAttributes,
    body: Uint8Array,
    content: string | null,
    context: AttestContext,
  ): Promise<boolean> {
    if (!group.includes('.') || subresource !== '') return false;
    const name = { namespace: '', name: `${resource}.${group}` };
    const definition = await readObject(this.#deps.http, DEFINITIONS, name).catch(unlessForbidden);
    if (definition === undefined) return false;
    const custom = new CustomResource(definition);
    return contentHash(custom.asRead(custom.asStored(objectPairOf(body).new ?? {}), version), context) === content;
  }

  /**
   * Determines whether an eviction took effect. An eviction applies to the Pod whose uid it gives, or otherwise to the
   * Pod that had the name at the time of the decision. Suppose that this Pod is still there, and not terminating, when
   * no API server can act on the request any more. Then no other Pod can have had the name in between, so nothing was
   * evicted.
   */
  async #judgeEviction(
    { decision, attributes, decidedMs }: PendingDecision,
    { holders, history, resource }: ResourceWatch,
  ): Promise<Outcome | null> {
    const name = holderName(attributes.namespace, attributes.name);
    const certainMs = decidedMs - clockSlackMs;
    // A Pod may be evicted just after it was created. If we have seen everything since then, and only one Pod had the
    // name, it must be that Pod.
    const only = history.completeSinceMs <= certainMs ? holders?.only(name) : undefined;
    const pod = attributes.uid === '' ? (holders?.at(name, certainMs) ?? only) : holders?.withUid(name, attributes.uid);
    if (pod === undefined) return null;
    const { uid } = pod;
    if (pod.endMs !== undefined) {
      const last = history.current(uid);
      return { persisted: true, uid, resourceVersion: last.kind === 'version' ? last.resourceVersion : '' };
    }
    if (!this.#isSettled(decision)) return null;
    const metadata = ((await readObject(this.#deps.http, resource, attributes))?.['metadata'] ?? {}) as JsonObject;
    // If the Pod is gone or terminating, we wait for the watch to show that.
    if (metadata['uid'] !== uid || metadata['deletionTimestamp'] !== undefined) return null;
    return { persisted: false, uid, resourceVersion: '' };
  }

  /** True once it is too late for any API server to store the change of this decision. */
  #isSettled(decision: LeafIndex): boolean {
    const firstSeenMs = this.#firstSeenMs.get(decision);
    return firstSeenMs !== undefined && performance.now() - firstSeenMs >= settledAfterMs;
  }

  /**
   * Checks whether a change was never stored, with a consistent read that starts after the request must have timed out.
   * A created object may have been deleted again by then, so its absence counts only if this observer has seen
   * everything since before the decision.
   */
  async #neverStored(decision: PendingDecision, watch: ResourceWatch): Promise<Outcome | null> {
    const { attributes, decidedMs } = decision;
    if (!this.#isSettled(decision.decision)) return null;
    const isCovered = watch.history.completeSinceMs + clockSlackMs <= decidedMs;
    if (attributes.operation === 'CREATE' && !isCovered) return null;
    const object = await readObject(this.#deps.http, watch.resource, attributes);
    const metadata = (object?.['metadata'] ?? {}) as JsonObject;
    const isThere = object !== undefined && metadata['uid'] === attributes.uid;
    if (attributes.operation === 'CREATE') {
      if (isThere)
        return { persisted: true, uid: attributes.uid, resourceVersion: textAt(metadata, 'resourceVersion') };
      if (this.#deps.turns?.isShared === true && !(await this.#wasNeverThere(decision, watch))) return null;
      return { persisted: false, uid: attributes.uid, resourceVersion: '' };
    }
    // If the object is gone or has another version, we wait for the watch to show which write came first.
    if (!isThere || textAt(metadata, 'resourceVersion') !== attributes.resourceVersion) return null;
    return { persisted: false, uid: attributes.uid, resourceVersion: '' };
  }

  /**
   * With replicas, the report of a single one frees the approval. Its watch may be lagging, and may yet show that the
   * object was created and deleted. So we wait until the watch has caught up.
   */
  async #wasNeverThere({ decision, attributes }: PendingDecision, watch: ResourceWatch): Promise<boolean> {
    const revision = this.#absentAt.get(decision) ?? (await readRevision(this.#deps.http, watch.resource, attributes));
    if (revision === undefined) return false;
    this.#absentAt.set(decision, revision);
    return hasRead(watch, revision) && watch.history.first(attributes.uid).kind !== 'version';
  }
}

function isSame(
  { subresource }: ChangeAttributes,
  expected: ExpectedContent,
  seen: Extract<Seen, { kind: 'version' }>,
  base: string | undefined,
): boolean {
  // An update that removes the last finalizer of a terminating object is not stored: the object vanishes instead.
  if (seen.content === null) return expected.isRemoved;
  if (expected.kind === 'content') return seen.content === expected.hash;
  // We do not know the exact content here, but optimistic concurrency means that the very next version normally comes
  // from this write. However, scaling or updating an object changes more than its status. If only the status differs,
  // another client wrote that version, and this write came too late.
  return (subresource !== 'scale' && subresource !== '') || base !== seen.content;
}

/**
 * The content that we expect to see stored. It is `unknown` if the body does not show it, because the request was for a
 * subresource, or for a Service whose addresses and ports the API server chooses.
 */
type ExpectedContent = ({ readonly kind: 'content'; readonly hash: string } | { readonly kind: 'unknown' }) & {
  readonly isRemoved: boolean;
};

function expectedContent(attributes: ChangeAttributes, body: Uint8Array, context: AttestContext): ExpectedContent {
  const shown = objectPairOf(body).new;
  // Watches hide the passwords of a Pod under any rules, and the body of an earlier version does not.
  const object = shown === null || hidesPasswords(shown) ? shown : withHiddenPasswords(shown, context);
  const isRemoved = removesObject(object);
  // The author of a debug container may attach as soon as it counts as stored, so we must not mistake another version
  // of the Pod for this one.
  if (object !== null && attributes.subresource === 'ephemeralcontainers' && attributes.containers !== undefined)
    return { kind: 'content', hash: contentHash(withDrawnNames(object, attributes), context), isRemoved };
  if (attributes.subresource !== '' || hasAllocations(object ?? undefined)) return { kind: 'unknown', isRemoved };
  return { kind: 'content', hash: contentHash(object, context), isRemoved };
}

/**
 * True if an UPDATE to this content removes the object, because no finalizer holds it any more. This follows
 * ShouldDeleteDuringUpdate in k8s.io/apiserver. A Namespace has additional finalizers in its spec.
 */
function removesObject(object: Json): boolean {
  const { metadata, spec } = (object ?? {}) as { metadata?: JsonObject; spec?: JsonObject };
  const isHeld = (finalizers: Json | undefined): boolean => Array.isArray(finalizers) && finalizers.length > 0;
  return (
    metadata?.['deletionTimestamp'] !== undefined &&
    (metadata['deletionGracePeriodSeconds'] ?? 0) === 0 &&
    !isHeld(metadata['finalizers']) &&
    !isHeld(spec?.['finalizers'])
  );
}

function judgeDelete(uid: string, next: Seen, current: Seen): Outcome | null {
  if (next.kind === 'version') return { persisted: next.deleting, uid, resourceVersion: next.resourceVersion };
  if (current.kind === 'version' && current.deleting)
    return { persisted: true, uid, resourceVersion: current.resourceVersion };
  return null;
}
