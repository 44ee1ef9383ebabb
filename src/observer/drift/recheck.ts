import { CustomResource, DEFINITION_LAG_MS, DEFINITIONS, textAt, type Scaling } from '../../change/index.ts';
import { isChainError } from '../../errors/chain-error.ts';
import type { ApiResource } from '../../kube/discovery.ts';
import { revisionOf } from '../../kube/resource-version.ts';
import type { Owner } from '../../modules/admission/types.ts';
import type { JsonObject } from '../../types/json.ts';
import { objectPairOf } from '../watch/normalised-object.ts';
import type { AcceptedContents } from './accepted-contents.ts';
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
 * Judges a version again before it becomes a finding, with what costs too much for every version: its CRD, former owners and autoscalers, and a new read of the
 * revision before it. An upgrade or a changed CRD changes how a stored object is read, and no watch shows that until the object's next write.
 */
export async function recheck(
  deps: JudgeDeps & RecheckDeps & { readonly contents?: AcceptedContents },
  tracked: TrackedObject,
  version: ObjectVersion,
): Promise<Judgement> {
  const owner = tracked.base === undefined && !version.isNew ? await deps.firstOwner(tracked) : undefined;
  const asOrphan = owner && (await judgeOrphan(deps, tracked, version, owner));
  if (asOrphan !== undefined) return asOrphan;
  const { group, resource } = tracked.name;
  const name = { ...DEFINITIONS, namespace: '', name: `${resource}.${group}` };
  const definition = group.includes('.') ? await deps.live(DEFINITIONS, name).catch(unlessForbidden) : undefined;
  const custom = definition && new CustomResource(definition, await formerDefinitions(deps, name, tracked, version));
  const report = { ...tracked.name, operation: 'UPDATE', subresource: 'status', trait: 'status-report' } as const;
  // Without the subresource, `status` is a field like any other.
  const hasStatus = [...version.objects.keys()].some((served) => custom?.hasStatus(served) ?? true);
  const ignoresReports = hasStatus && deps.needsNoRecord?.(report) === true;
  const { uid, base } = tracked;
  if (ignoresReports && base === undefined && deps.contents?.matchesIntent(uid, version, deps.acceptedThrough(uid)))
    return 'derived';
  const reread = async ([served, shown]: [string, WatchedObject]): Promise<[string, WatchedObject]> => {
    const object = await readPrevious(deps, shown.resource, tracked.name, version);
    return [served, { ...shown, object: object ?? shown.object }];
  };
  if (tracked.base !== undefined) tracked.base = new Map(await Promise.all([...tracked.base].map(reread)));
  const isScaled: JudgeDeps['isScaled'] = async (namespace, scaling) =>
    (await deps.isScaled(namespace, scaling)) || deps.wasScaled(tracked, version, scaling);
  return judge({ ...deps, custom, isScaled, ignoresReports }, tracked, version);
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

/** Only if it is the revision that was judged. A failed read must not hold back a finding. */
async function readPrevious(
  { readAt }: RecheckDeps,
  resource: ApiResource,
  name: ObjectName,
  { previous, resourceVersion }: ObjectVersion,
): Promise<JsonObject | undefined> {
  if (previous === null) return undefined;
  const object = await readAt(resource, name, resourceVersion - 1n).catch((error: unknown) => {
    if (!isChainError(error)) throw error;
    return undefined;
  });
  return textAt(object, 'metadata', 'resourceVersion') === previous ? object : undefined;
}
