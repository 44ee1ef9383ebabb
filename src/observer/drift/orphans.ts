import { isExcludedWrite, mapAt, withMember } from '../../change/index.ts';
import type { Owner } from '../../modules/admission/types.ts';
import type { JsonObject } from '../../types/json.ts';
import type { RecordReader } from '../log/record-reader.ts';
import type { JudgeDeps } from './judge.ts';
import { matchTemplate } from './template-match.ts';
import type { ObjectVersion, TrackedObject } from './tracked-object.ts';

/** The controlling owner in the oldest recorded write of the object that has one. */
export async function firstOwner(records: RecordReader, { name, uid }: TrackedObject): Promise<Owner | undefined> {
  let owner: Owner | undefined;
  for await (const write of records.writes('object', name))
    if (write?.attributes.uid === uid) owner = write.owners.find(({ controller }) => controller) ?? owner;
  return owner;
}

/**
 * Judges an object that has lost its first owner before this observer saw it. Only one node has recorded who that was. So the owner's deletion must have
 * been admitted, and the object must match the owner's template.
 */
export async function judgeOrphan(
  deps: JudgeDeps,
  { name }: TrackedObject,
  version: ObjectVersion,
  { group, ...owner }: Owner,
): Promise<'derived' | 'waiting' | undefined> {
  const [shown] = version.objects.values();
  const apiVersion = group === '' ? 'v1' : `${group}/v1`;
  const served = deps.resourceOf(apiVersion, owner.kind);
  if (shown === undefined || served === undefined) return undefined;
  const object = mapAt(shown.object, ['metadata'], (metadata) =>
    withMember(metadata as JsonObject, 'ownerReferences', [{ apiVersion, ...owner }]),
  );
  if (!isExcludedWrite(deps.exclusions, 'CREATE', shown.resource, object, null)) return undefined;
  for await (const record of deps.records({ ...name, group, resource: served.resource, name: owner.name })) {
    if (record?.attestation.attributes.uid !== owner.uid || record.attestation.attributes.operation !== 'DELETE')
      continue;
    const match = await matchTemplate(deps, name, { ...shown, object }, version);
    if (match === 'other') return undefined;
    return match === 'waiting' ? match : 'derived';
  }
  return undefined;
}
