import { CustomResource, DEFINITION_LAG_MS, DEFINITIONS, textAt, type Scaling } from '../../change/index.ts';
import { isChainError } from '../../errors/chain-error.ts';
import type { ApiResource } from '../../kube/discovery.ts';
import { revisionOf } from '../../kube/resource-version.ts';
import type { Owner } from '../../modules/admission/types.ts';
import type { JsonObject } from '../../types/json.ts';
import { objectPairOf } from '../watch/normalised-object.ts';
import { unlessForbidden } from './deletion.ts';
import { judge, type JudgeDeps, type Judgement } from './judge.ts';
import { judgeOrphan } from './orphans.ts';
import type { ObjectName, ObjectVersion, TrackedObject, WatchedObject } from './tracked-object.ts';

export interface RecheckDeps {
  readonly readAt: (resource: ApiResource, name: ObjectName, revision: bigint) => Promise<JsonObject | undefined>;
  readonly firstOwner: (tracked: TrackedObject) => Promise<Owner | undefined>;
  readonly wasScaled: (tracked: TrackedObject, version: ObjectVersion, scaling: Scaling) => Promise<boolean>;
}

/**
 * Judges a version again before it becomes a finding, with what costs too much for every version: its CRD, former owners and autoscalers, and a new read of it and
 * of the revision before it. An upgrade or a changed CRD changes how a stored object is read, and no watch shows that until the object's next write.
 */
export async function recheck(
  deps: JudgeDeps & RecheckDeps,
  tracked: TrackedObject,
  version: ObjectVersion,
): Promise<Judgement> {
  const owner = tracked.base === undefined && !version.isNew ? await deps.firstOwner(tracked) : undefined;
  const asOrphan = owner && (await judgeOrphan(deps, tracked, version, owner));
  if (asOrphan !== undefined) return asOrphan;
  const { previous, resourceVersion } = version;
  if (tracked.base !== undefined && previous !== null)
    tracked.base = await reread(deps, tracked.name, tracked.base, BigInt(previous), resourceVersion - 1n);
  // After that read, so that the CRD by which it was answered is known.
  const custom = await customResourceOf(deps, tracked, version);
  const report = { ...tracked.name, operation: 'UPDATE', subresource: 'status', trait: 'status-report' } as const;
  // Without the subresource, `status` is a field like any other.
  const hasStatus = [...version.objects.keys()].some((served) => custom?.hasStatus(served) ?? true);
  const ignoresReports = hasStatus && deps.needsNoRecord?.(report) === true;
  const { uid, base } = tracked;
  if (ignoresReports && base === undefined && deps.contents?.matchesIntent(uid, version, deps.acceptedThrough(uid)))
    return 'derived';
  const isScaled: JudgeDeps['isScaled'] = async (namespace, scaling) =>
    (await deps.isScaled(namespace, scaling)) || deps.wasScaled(tracked, version, scaling);
  const informed = { ...deps, custom, isScaled, ignoresReports };
  const judgement = await judge(informed, tracked, version);
  if (previous === null || !['other-content', 'no-record'].includes(judgement)) return judgement;
  // The watch may have shown this version by an older CRD than the one by which its predecessor was just read.
  const objects = await reread(deps, tracked.name, version.objects, resourceVersion);
  return judge(informed, tracked, { ...version, objects });
}

async function customResourceOf(
  deps: JudgeDeps & RecheckDeps,
  tracked: TrackedObject,
  version: ObjectVersion,
): Promise<CustomResource | undefined> {
  const { group, resource } = tracked.name;
  if (!group.includes('.')) return undefined;
  const name = { ...DEFINITIONS, namespace: '', name: `${resource}.${group}` };
  const live = await deps.live(DEFINITIONS, name).catch(unlessForbidden);
  const isFromWatch = version.isNew || version.previous !== null;
  const hasChanged = live === undefined || (revisionIn(live) ?? 0n) > version.resourceVersion;
  // This node may not have executed the record of that change yet.
  const atWrite =
    isFromWatch && hasChanged ? await tryReadAt(deps, DEFINITIONS, name, version.resourceVersion) : undefined;
  // The first one says which subresources the object had.
  const [definition, ...others] = [atWrite, live].filter((one) => one !== undefined);
  if (definition === undefined) return undefined;
  const former = [...others, ...(await formerDefinitions(deps, name, tracked, version))];
  return new CustomResource(definition, former, { keepsFields: deps.isGoverned?.(tracked.name) === true });
}

/** The contents that the CRD has had since the object's last admitted change. Their defaults and their pruning may have been stored. */
async function formerDefinitions(
  deps: JudgeDeps,
  definition: ObjectName,
  { name, uid }: TrackedObject,
  version: ObjectVersion,
): Promise<readonly JsonObject[]> {
  let sinceMs = 0;
  for await (const record of deps.records(name)) {
    if (record?.attestation.attributes.uid !== uid) continue;
    const { operation, subresource, resourceVersion } = record.attestation.attributes;
    if (operation === 'DELETE' || subresource !== '' || (revisionOf(resourceVersion) ?? 0n) >= version.resourceVersion)
      continue;
    sinceMs = record.timeMs ?? 0;
    break;
  }
  const former: JsonObject[] = [];
  for await (const record of deps.records(definition)) {
    if (record === null || (record.timeMs ?? 0) < sinceMs - DEFINITION_LAG_MS) break;
    const body = await deps.body(record);
    const old = typeof body === 'string' ? null : objectPairOf(body).old;
    if (old !== null) former.push(old);
  }
  return former;
}

/** A revision of an object as the API server reads it now; as it was shown, if the read at `clusterRevision` does not return it. */
async function reread(
  deps: RecheckDeps,
  name: ObjectName,
  shown: ReadonlyMap<string, WatchedObject>,
  revision: bigint,
  clusterRevision = revision,
): Promise<Map<string, WatchedObject>> {
  const entries = [...shown].map(async ([served, { resource, object }]): Promise<[string, WatchedObject]> => {
    const read = await tryReadAt(deps, resource, name, clusterRevision);
    return [served, { resource, object: read !== undefined && revisionIn(read) === revision ? read : object }];
  });
  return new Map(await Promise.all(entries));
}

/** A failed read must not hold back a finding. */
function tryReadAt({ readAt }: RecheckDeps, ...read: Parameters<typeof readAt>): Promise<JsonObject | undefined> {
  return readAt(...read).catch((error: unknown) => {
    if (!isChainError(error)) throw error;
    return undefined;
  });
}

function revisionIn(object: JsonObject): bigint | undefined {
  return revisionOf(textAt(object, 'metadata', 'resourceVersion'));
}
