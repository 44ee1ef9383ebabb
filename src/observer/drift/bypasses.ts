import { difference, isObservedOnly, pathsOfChanges, type AttestContext } from '../../change/index.ts';
import { toHex } from '../../codec/index.ts';
import type { NodeDatabase } from '../../db/index.ts';
import { revisionOf } from '../../kube/resource-version.ts';
import { onlyRestarts } from '../../modules/admission/results/leads-to.ts';
import type { FoundReason, FoundSnapshots } from '../../modules/findings/types.ts';
import type { Hash } from '../../types/brand.ts';
import { objectPairOf } from '../watch/normalised-object.ts';
import type { AcceptedContents } from './accepted-contents.ts';
import { isBootstrapVersion } from './bootstrap-versions.ts';
import type { TraceDeps } from './owner-chain.ts';
import { changedVersion, snapshotOf } from './snapshots.ts';
import type { ObjectName, ObjectVersion, TrackedObject } from './tracked-object.ts';

/** The path that stands for all of an object that is new, or whose earlier content is unknown. */
const WHOLE_OBJECT = '';

interface Deps extends Pick<TraceDeps, 'records' | 'acceptedThrough'> {
  readonly local: NodeDatabase['local'];
  readonly contents: Pick<AcceptedContents, 'has' | 'snapshotBefore'>;
  readonly context: () => AttestContext | undefined;
  /** Stores a body for those who may read the values of this object. */
  readonly keepBody: (hash: Hash, bytes: Uint8Array, name: ObjectName) => Promise<void>;
}

/** Stored, because after a restart the newest record alone would explain the object. */
interface Bypass {
  /** The resourceVersion of the last write around the gate. */
  readonly revision: string;
  readonly paths: readonly string[];
}

const keyOf = (uid: string): string => `bypass/${uid}`;

/** Remembers what was written around the gate: for the voters who ratify it, and to tell when it is repaired. */
export class Bypasses {
  readonly #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Call this before a found version becomes the object's base. Returns its snapshots, once they are stored. */
  async add(tracked: TrackedObject, version: ObjectVersion, reason: FoundReason): Promise<FoundSnapshots | undefined> {
    const { contents, keepBody } = this.#deps;
    const context = this.#deps.context();
    const { uid, base } = tracked;
    const served = base && changedVersion(base, version, context);
    const seen = version.isUnseen ? undefined : snapshotOf(version.objects, context, served);
    const earlier =
      base && !version.isUnseen ? snapshotOf(base, context, served) : contents.snapshotBefore(uid, version);
    const [before, after] = version.isDeleted ? [seen ?? earlier, undefined] : [earlier, seen];
    if (version.isDeleted) this.#forget(uid);
    else if (reason === 'no-record' || reason === 'other-content') this.#save(tracked, version, before, after);
    if (context === undefined) return undefined;
    const kept = async (bytes: Uint8Array): Promise<Hash> => {
      const hash = toHex(context.sha256(bytes)) as Hash;
      await keepBody(hash, bytes, tracked.name);
      return hash;
    };
    const isUnknown = base === undefined && !contents.has(uid) && (reason === 'no-record' || reason === 'unjustified');
    return {
      ...(version.isNew || isUnknown ? { before: null } : before && { before: await kept(before) }),
      ...(after && { after: await kept(after) }),
    };
  }

  /** For a version that records explain: whether they had no votes, and so left some of a bypass in place. */
  async remainsIn({ name, uid, problem }: TrackedObject, version: ObjectVersion): Promise<boolean> {
    if (version.isDeleted) this.#forget(uid);
    const bypass = this.#unratified(uid);
    // A restarted observer replays earlier versions.
    if (bypass === undefined || version.resourceVersion < BigInt(bypass.revision)) return false;
    let left = bypass.paths;
    let isRewritten = false;
    for await (const record of this.#deps.records(name)) {
      if (record === null || left.length === 0) break;
      const { attributes } = record.attestation;
      const base = revisionOf(attributes.resourceVersion) ?? -1n;
      if (attributes.uid !== uid || attributes.operation !== 'UPDATE' || base >= version.resourceVersion) continue;
      if (base < BigInt(bypass.revision)) break;
      isRewritten = true;
      // Its voters have reviewed the object as the bypass left it.
      if (!record.isUnvoted && attributes.subresource === '' && !onlyRestarts(record.attestation)) left = [];
      const written = attributes.pathsTruncated ? [] : attributes.paths;
      left = left.filter((path) => !written.some((parent) => `${path}/`.startsWith(`${parent}/`)));
    }
    if (left.length === 0 || (!isRewritten && problem === undefined)) this.#forget(uid);
    return isRewritten && left.length > 0;
  }

  /** The version of the last write around the gate that no vote has accepted. */
  revisionOf(uid: string): bigint | undefined {
    return revisionOf(this.#unratified(uid)?.revision ?? '');
  }

  #save(tracked: TrackedObject, version: ObjectVersion, before?: Uint8Array, after?: Uint8Array): void {
    if (isObservedOnly(tracked.name.group) || isBootstrapVersion(tracked, version)) return;
    const known = this.#unratified(tracked.uid);
    const revision = version.listedAt ?? version.resourceVersion;
    if (known !== undefined && revision <= BigInt(known.revision)) return;
    const [old, found] = [before, after].map((body) => body && objectPairOf(body).new);
    const changed = old && found ? pathsOfChanges(difference(old, found)).paths : [WHOLE_OBJECT];
    const paths = [...new Set([...(known?.paths ?? []), ...changed])];
    this.#deps.local.save(keyOf(tracked.uid), JSON.stringify({ revision: String(revision), paths }));
  }

  #unratified(uid: string): Bypass | undefined {
    const bypass = this.#deps.local.json<Bypass>(keyOf(uid));
    return bypass && BigInt(bypass.revision) > (this.#deps.acceptedThrough(uid) ?? 0n) ? bypass : undefined;
  }

  #forget(uid: string): void {
    const { local } = this.#deps;
    // This fails only while the node stops.
    if (local.text(keyOf(uid)) !== undefined) local.delete(keyOf(uid)).catch(() => undefined);
  }
}
