import { replayRequest } from '../../../../src/change/index.ts';
import { textAt } from '../../../../src/change/json.ts';
import { changeTitle } from '../../../../src/codec/change-title.ts';
import { pathOf } from '../../../../src/codec/object-path.ts';
import { ChainError, isChainError } from '../../../../src/errors/chain-error.ts';
import type { ChangeAttestation } from '../../../../src/types/change.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { Identity } from '../../core/chain/identity.ts';
import { clusterNameOf, type Session } from '../../core/chain/session.ts';
import type { KubeApi, UserInfo } from '../../core/cluster/kube-api.ts';
import { withoutDefaultStatus } from '../../core/prediction/admitted-form.ts';
import type { PredictedRequest } from '../../core/prediction/canonical.ts';
import { deletionRequest } from '../../core/prediction/deletion.ts';
import { writeRequest } from '../../core/prediction/predict-request.ts';
import { fetchBody, missingBody } from '../../../../src/review/records/bodies.ts';
import { recordByIndex } from '../../core/records/record-reference.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';

export interface Undoer {
  readonly kube: KubeApi;
  readonly user: UserInfo;
}

/** Newest first. Of several changes of one object only the oldest is left, because undoing it undoes them all. Throws CLI_USAGE, CLI_APPLY. */
export async function changesToUndo(
  session: Session,
  records: readonly number[],
): Promise<readonly ChangeAttestation[]> {
  const here = await clusterNameOf(session);
  const oldest = new Map<string, ChangeAttestation>();
  for (const index of records.toSorted((a, b) => a - b)) {
    const { payload } = (await recordByIndex(session, index)).transaction;
    if (payload.kind !== 'mutation') throw usageError('--undo: the record is not a change');
    const { attestation } = payload;
    const { cluster, operation, group, resource, subresource, namespace, name } = attestation.attributes;
    if (cluster !== here)
      throw usageError(`--undo ${index}: this change was made in another cluster; use --cluster-name ${cluster}`);
    if (subresource !== '' || operation === 'CONNECT')
      throw refusal(attestation, 'only changes to whole objects can be undone');
    const key = [group, resource, namespace, name].join('/');
    if (!oldest.has(key)) oldest.set(key, attestation);
  }
  return [...oldest.values()].toReversed();
}

const refusal = ({ attributes }: ChangeAttestation, reason: string): ChainError =>
  new ChainError('CLI_APPLY', {
    what: changeTitle(attributes),
    reason: `${reason}; propose the object from your files`,
  });

/** The request that restores the object as it was before a recorded change; undefined if there is nothing to do. Throws CLI_APPLY. */
export async function undoRequest(
  session: Session,
  identity: Identity,
  { kube, user }: Undoer,
  attestation: ChangeAttestation,
): Promise<PredictedRequest | undefined> {
  const { attributes } = attestation;
  const resource = await kube.servedResource(attributes.group, attributes.resource);
  const { namespace, name } = attributes;
  const live = await kube.get(pathOf(resource, namespace, name));
  const body = await fetchBody(session, identity, attestation).catch(async (error: unknown) => {
    if (!isChainError(error)) throw error;
    const { why: reason } = await missingBody(session, attestation, error);
    throw refusal(attestation, reason);
  });
  const { old } = body.whole;
  if (old === null) return live === undefined ? undefined : deletionRequest(user, { resource, namespace }, live);
  const before = replayRequest({ ...body, whole: { ...body.whole, operation: 'CREATE', new: old } }, undefined);
  if (before === undefined) throw refusal(attestation, 'the change contained values that only their author knows');
  return restoringRequest({ kube, user }, { resource, namespace }, live, before);
}

/** Replaces the live object, or creates it. */
export async function restoringRequest(
  { kube, user }: Undoer,
  { resource, namespace }: Pick<PredictedRequest, 'resource' | 'namespace'>,
  live: JsonObject | undefined,
  before: JsonObject,
): Promise<PredictedRequest> {
  const { resourceVersion: _version, uid: _uid, ...metadata } = before['metadata'] as JsonObject;
  const at = live === undefined ? {} : { resourceVersion: textAt(live, 'metadata', 'resourceVersion') };
  const wanted = { ...before, metadata: { ...metadata, ...at } };
  const verb = live === undefined ? 'create' : 'replace';
  const [answer] = (await kube.dryRun(verb, [wanted])) as [JsonObject];
  const made = live === undefined ? await withoutDefaultStatus(kube, resource, answer) : answer;
  const request = writeRequest(user, { resource, namespace, old: live ?? null }, made);
  return { ...request, manifest: { command: [verb], object: wanted } };
}
