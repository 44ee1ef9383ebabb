import { replayRequest } from '../../../../src/change/index.ts';
import { textAt } from '../../../../src/change/json.ts';
import { changeTitle } from '../../../../src/codec/change-title.ts';
import { pathOf } from '../../../../src/codec/object-path.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { Payload } from '../../../../src/types/transaction.ts';
import type { Identity } from '../../core/chain/identity.ts';
import type { Session } from '../../core/chain/session.ts';
import type { KubeApi, UserInfo } from '../../core/cluster/kube-api.ts';
import type { PredictedRequest } from '../../core/prediction/canonical.ts';
import { deletionRequest } from '../../core/prediction/deletion.ts';
import { writeRequest } from '../../core/prediction/predict-request.ts';
import { fetchBody } from '../../core/records/bodies.ts';

/** The request that restores the object as it was before a recorded change; undefined if there is nothing to do. Throws CLI_APPLY. */
export async function undoRequest(
  session: Session,
  identity: Identity,
  { kube, user }: { readonly kube: KubeApi; readonly user: UserInfo },
  payload: Payload,
): Promise<PredictedRequest | undefined> {
  if (payload.kind !== 'mutation') throw new ChainError('CLI_USAGE', { problem: '--undo: the record is not a change' });
  const { attributes } = payload.attestation;
  const refuse = (reason: string): ChainError => new ChainError('CLI_APPLY', { what: changeTitle(attributes), reason });
  if (attributes.subresource !== '' || attributes.operation === 'CONNECT')
    throw refuse('only changes of whole objects can be undone; propose the object from your files');
  const resource = await kube.servedResource(attributes.group, attributes.resource);
  const { namespace, name } = attributes;
  const live = await kube.get(pathOf(resource, namespace, name));
  const body = await fetchBody(session, identity, payload.attestation);
  const { old } = body.whole;
  if (old === null) return live === undefined ? undefined : deletionRequest(user, { resource, namespace }, live);
  const before = replayRequest({ ...body, whole: { ...body.whole, operation: 'CREATE', new: old } }, undefined);
  if (before === undefined)
    throw refuse('the change contained values that only their author knows; propose the object from your files');
  const { resourceVersion: _version, uid: _uid, ...metadata } = before['metadata'] as JsonObject;
  const at = live === undefined ? {} : { resourceVersion: textAt(live, 'metadata', 'resourceVersion') };
  const wanted = { ...before, metadata: { ...metadata, ...at } };
  const verb = live === undefined ? 'create' : 'replace';
  const [made] = await kube.dryRun(verb, [wanted]);
  const request = writeRequest(user, { resource, namespace, old: live ?? null }, made as JsonObject);
  return { ...request, manifest: { command: [verb], object: wanted } };
}
