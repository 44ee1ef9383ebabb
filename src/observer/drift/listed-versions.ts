import { jsonEqual, withoutPartialWrites } from '../../change/index.ts';
import { revisionOf } from '../../kube/resource-version.ts';
import type { Finding, FoundReason, ListedObject } from '../../modules/findings/types.ts';
import type { Hash, OrgId } from '../../types/brand.ts';
import { contentText, normalisedStored, objectPairOf, withPasswordsAsIn } from '../watch/normalised-object.ts';
import { canFollowInSteps } from './controller-updates.ts';
import { contentToRatify } from './found-content.ts';
import type { JudgeDeps } from './judge.ts';
import { comparedSides, searchRecords } from './object-records.ts';
import type { OlderObjects } from './older-objects.ts';
import type { ObjectName, ObjectVersion, TrackedObject } from './tracked-object.ts';

/** A version of an object that a finding lists. */
export interface ListedVersion {
  readonly resourceVersion: bigint;
  readonly reason: FoundReason;
  readonly isRatified: boolean;
}

interface Deps {
  /** Ratified findings about objects, and the open ones to which other replicas of this node have reported. Newest first. */
  readonly findings: () => readonly Finding[];
  /** Whether at least one honest observer is among these. */
  readonly isAgreed: (by: readonly OrgId[]) => boolean;
  /** The proposal whose result is the accepted state of the object now; undefined if it has none. */
  readonly acceptedBy: (name: ObjectName) => number | undefined;
  readonly findBody: (hash: Hash) => Promise<Uint8Array | undefined>;
  readonly older: Pick<OlderObjects, 'isUnchangedSince'>;
}

/**
 * Recognises what the log already knows as a bypass. A finding names a resourceVersion, and each status update gives the object a newer one. So an
 * observer that was not there at the time must compare the content with what the others attested.
 */
export class ListedVersions {
  readonly #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** The listed version from which this one follows without another bypass. Only for an observer that may have missed versions. Throws what `judge` throws. */
  async find(judging: JudgeDeps, tracked: TrackedObject, version: ObjectVersion): Promise<ListedVersion | undefined> {
    if (version.previous !== null || version.isNew) return undefined;
    const { findings, isAgreed, acceptedBy } = this.#deps;
    for (const finding of findings()) {
      const listed = finding.objects.findLast(({ uid, by }) => uid === tracked.uid && isAgreed(by));
      const resourceVersion = revisionOf(listed?.resourceVersion ?? '');
      if (listed === undefined || resourceVersion === undefined) continue;
      const found = { resourceVersion, reason: listed.reason, isRatified: finding.state === 'RATIFIED' };
      if (version.isDeleted || listed.reason === 'deleted')
        return version.isDeleted && listed.reason === 'deleted' ? found : undefined;
      if (resourceVersion > version.resourceVersion) continue;
      // After a later vote on the object, a return to the ratified content is a bypass again.
      const accepted = found.isRatified && finding.proposal !== null ? acceptedBy(tracked.name) : undefined;
      if (accepted !== undefined && accepted !== finding.proposal && this.#contentOf(finding, listed)) return undefined;
      if (found.isRatified && (await isWrittenBetween(judging, tracked, resourceVersion, version))) return undefined;
      return (await this.#follows(judging, tracked, version, finding, listed)) ? found : undefined;
    }
    return undefined;
  }

  has(uid: string, version: bigint): boolean {
    const { findings, isAgreed } = this.#deps;
    const isIt = (one: ListedObject): boolean => one.uid === uid && one.resourceVersion === String(version);
    return findings().some(({ objects }) => objects.some((one) => isIt(one) && isAgreed(one.by)));
  }

  async #follows(
    judging: JudgeDeps,
    tracked: TrackedObject,
    version: ObjectVersion,
    finding: Finding,
    listed: ListedObject,
  ): Promise<boolean> {
    const { isAgreed, findBody, older } = this.#deps;
    const content = this.#contentOf(finding, listed);
    const now = contentToRatify(version, judging.context());
    if (content && now && jsonEqual(content.forms, now.forms) && content.replicas === now.replicas) return true;
    const at = finding.objects.indexOf(listed);
    const hash = finding.snapshots?.find((one) => one.object === at && one.side === 'after' && isAgreed(one.by))?.body;
    const body = hash ? await findBody(hash) : undefined;
    if (body !== undefined) return followsFromSnapshot(judging, tracked, version, body);
    // A finding that was opened under old rules has no content.
    return content === undefined && older.isUnchangedSince(version, listed.reportedMs ?? finding.openedMs);
  }

  #contentOf({ objects, contents }: Finding, listed: ListedObject) {
    return contents?.find(({ object, by }) => objects[object] === listed && this.#deps.isAgreed(by))?.content;
  }
}

/**
 * Whether the log has a write of the whole object after the listed version. That covers what leaves no accepted state: an approval of a diff, or
 * break-glass. The version does not follow from that write, or it would not be asked about here.
 */
async function isWrittenBetween(
  { records }: JudgeDeps,
  { name, uid }: TrackedObject,
  listed: bigint,
  version: ObjectVersion,
): Promise<boolean> {
  for await (const record of records(name)) {
    const attributes = record?.attestation.attributes;
    if (attributes?.uid !== uid || attributes.operation !== 'UPDATE' || attributes.subresource !== '') continue;
    const base = revisionOf(attributes.resourceVersion) ?? -1n;
    if (base >= listed && base < version.resourceVersion) return true;
  }
  return false;
}

/** As from an admitted version: by recorded scales, and by what the control plane and autoscalers may write. */
export async function followsFromSnapshot(
  deps: JudgeDeps,
  tracked: TrackedObject,
  version: ObjectVersion,
  body: Uint8Array,
): Promise<boolean> {
  const { old, new: listed } = objectPairOf(body);
  const seen = [...version.objects.values()].find(({ object }) => object['apiVersion'] === listed?.['apiVersion']);
  const stored = seen === undefined ? null : normalisedStored(deps, seen, 'UPDATE', old);
  if (seen === undefined || stored === null || listed === null) return false;
  const known = { isDeleting: false, hasGap: true, requests: [] };
  const search = await searchRecords(deps, tracked, version, known);
  const partial = typeof search === 'string' ? known : search.partial;
  const [after, before] = withoutPartialWrites(
    partial,
    ...comparedSides(deps, withPasswordsAsIn(listed, stored, deps), listed),
  );
  return (
    contentText(after) === contentText(before) || canFollowInSteps(deps, tracked.name, seen.resource, after, before)
  );
}
