import { setTimeout as sleep } from 'node:timers/promises';
import { withoutReports } from '../../change/index.ts';
import { utf8Decode, utf8Encode } from '../../codec/index.ts';
import type { JsonObject } from '../../types/json.ts';
import type { NodeDatabase } from '../../db/index.ts';
import { contentHash, normalisedStored, type NormaliseDeps } from '../watch/normalised-object.ts';
import { controllerOf } from './owner-chain.ts';
import { snapshotOf } from './snapshots.ts';
import { objectNameOf, type ObjectName, type ObjectVersion } from './tracked-object.ts';

/** After a restart an observer reads the last minutes again, with the objects that were deleted in them. */
const DELETED_KEPT_MS = 600_000;
/** Larger objects would fill the disk for a review that is rarely needed. */
const SNAPSHOT_BYTES_MAX = 131_072;

interface Deps extends NormaliseDeps {
  /** False if no policy is about the object, so that its values must not be stored. */
  readonly isConcerned?: (name: ObjectName) => boolean;
}

/** The last judged version of an object. */
interface Judged {
  readonly revision: string;
  readonly hashes: readonly string[];
  /** The same without what status reports change. Earlier releases stored none. */
  readonly intents?: readonly string[];
  /** The version at which its problem was found, if it has one. */
  readonly foundAt?: string;
}

/**
 * Remembers objects whose content the log does not explain: they are older than the gate or than their policy, their record has no values, or a vote may ratify them. A status update
 * gives such an object a newer resourceVersion, so after a restart only its content shows that nobody has changed it.
 */
export class AcceptedContents {
  readonly #local: NodeDatabase['local'];
  readonly #deps: Deps;

  constructor(local: NodeDatabase['local'], deps: Deps) {
    this.#local = local;
    this.#deps = deps;
  }

  /** Whether this version was accepted before. A revision that was judged stays so, however the API server reads it today. One that appears anew was written back. */
  matches(uid: string, version: ObjectVersion, acceptedThrough = 0n): boolean {
    const judged = this.#accepted(uid, acceptedThrough);
    if (judged === undefined) return false;
    return (
      version.resourceVersion <= BigInt(judged.revision) ||
      (!version.isNew && this.#hashesOf(version).some((hash) => judged.hashes.includes(hash)))
    );
  }

  /** Whether only status reports have changed it since. */
  matchesIntent(uid: string, version: ObjectVersion, acceptedThrough = 0n): boolean {
    const intents = this.#accepted(uid, acceptedThrough)?.intents ?? [];
    return !version.isNew && this.#hashesOf(version, withoutReports).some((hash) => intents.includes(hash));
  }

  /** Whether an earlier process has found a problem with this content, which no vote has accepted. */
  isStillFound(uid: string, version: ObjectVersion, acceptedThrough = 0n): boolean {
    const { foundAt = '0', intents = [] } = this.#local.json<Judged>(keyOf(uid)) ?? {};
    if (BigInt(foundAt) <= acceptedThrough || version.resourceVersion < BigInt(foundAt)) return false;
    return this.#hashesOf(version, withoutReports).every((hash) => intents.includes(hash));
  }

  has(uid: string): boolean {
    return this.#local.text(keyOf(uid)) !== undefined;
  }

  /** The last revision that this observer has judged; undefined if it does not remember the object. */
  revisionOf(uid: string): bigint | undefined {
    const judged = this.#local.json<Judged>(keyOf(uid));
    return judged && BigInt(judged.revision);
  }

  /** As `snapshotBefore`, but undefined if that content was found, and no vote has accepted it. */
  acceptedBefore(uid: string, version: ObjectVersion, acceptedThrough = 0n): Uint8Array | undefined {
    return this.#accepted(uid, acceptedThrough) && this.snapshotBefore(uid, version);
  }

  /** What the object was before this version, for a process that has not seen it. */
  snapshotBefore(uid: string, version: ObjectVersion): Uint8Array | undefined {
    const judged = this.#local.json<Judged>(keyOf(uid));
    if (judged === undefined || version.resourceVersion <= BigInt(judged.revision)) return undefined;
    // The last process may have found this content, and ended before its report.
    if (this.#hashesOf(version, withoutReports).some((hash) => judged.intents?.includes(hash))) return undefined;
    const text = this.#local.text(snapshotKeyOf(uid));
    return text ? utf8Encode(text) : undefined;
  }

  save(uid: string, version: ObjectVersion, foundAt?: bigint): void {
    const intents = this.#hashesOf(version, withoutReports);
    this.#saveSnapshot(uid, version, intents);
    const text = JSON.stringify({
      revision: String(version.resourceVersion),
      hashes: this.#hashesOf(version),
      intents,
      foundAt: foundAt?.toString(),
    });
    if (this.#local.text(keyOf(uid)) !== text) this.#local.save(keyOf(uid), text);
  }

  /** For each judged version. */
  update(uid: string, version: ObjectVersion, foundAt: bigint | undefined): void {
    if (foundAt === undefined && !this.has(uid)) return;
    if (!version.isDeleted) return this.save(uid, version, foundAt);
    // This fails only while the node stops.
    sleep(DELETED_KEPT_MS, undefined, { ref: false })
      .then(() => Promise.all([keyOf(uid), snapshotKeyOf(uid)].map((key) => this.#local.delete(key))))
      .catch(() => undefined);
  }

  /** An empty text marks an object that is too large. What controllers make is left out: people repair its owner. */
  #saveSnapshot(uid: string, { objects }: ObjectVersion, intents: readonly string[]): void {
    if (objects.values().some(({ resource, object }) => controllerOf(resource, '', object) !== undefined)) return;
    const names = [...objects.values()].map(({ resource, object }) => objectNameOf(resource, object));
    if (names.some((name) => this.#deps.isConcerned?.(name) === false)) return;
    const isSame = this.#local.json<Judged>(keyOf(uid))?.intents?.join() === intents.join();
    if (isSame && this.#local.text(snapshotKeyOf(uid)) !== undefined) return;
    const body = snapshotOf(objects, this.#deps.context());
    this.#local.save(snapshotKeyOf(uid), body && body.length <= SNAPSHOT_BYTES_MAX ? utf8Decode(body) : '');
  }

  #accepted(uid: string, acceptedThrough: bigint): Judged | undefined {
    const judged = this.#local.json<Judged>(keyOf(uid));
    return BigInt(judged?.foundAt ?? 0) > acceptedThrough ? undefined : judged;
  }

  /** One for each served version. Values of Secrets enter only as keyed hashes. */
  #hashesOf({ objects }: ObjectVersion, partOf = (object: JsonObject): JsonObject => object): readonly string[] {
    const context = this.#deps.context();
    return [...objects.values()].flatMap((shown) => {
      const normal = normalisedStored(this.#deps, shown, 'UPDATE', null);
      return normal === null || context === undefined ? [] : [contentHash(partOf(normal), context)];
    });
  }
}

const keyOf = (uid: string): string => `accepted/${uid}`;
const snapshotKeyOf = (uid: string): string => `accepted-snapshot/${uid}`;
