/**
 * The first `kubectl apply --server-side` of an object that was applied on the client side writes it twice. kubectl applies, takes over the fields of
 * client-side apply, and applies again; only that last request removes the fields that the file has lost. A dry run shows only the state in between,
 * which nobody wants to approve. So we predict the final state, and take over the fields in advance, after which kubectl gets there with one request.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { withoutLastApplied } from '../../../../src/change/index.ts';
import { jsonEqual, mapAt, textAt, withMember, without } from '../../../../src/change/json.ts';
import { canonicalText, parseJson } from '../../../../src/codec/index.ts';
import { pathOf } from '../../../../src/codec/object-path.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import type { KubeApi } from '../cluster/kube-api.ts';
import { failedWith, ifPermitted } from '../../../../src/review/cluster/api-status.ts';
import { withWarning, type PredictedRequest } from './canonical.ts';
import {
  clientSideEntries,
  entriesAfterClientSide,
  KUBECTL_MANAGER,
  managedFieldsOf,
  migratedEntries,
  withoutReleasedFields,
  withStringDataOf,
} from './field-ownership.ts';

const ATTEMPTS_MAX = 5;
const MAY_NOT_UPDATE =
  'the migration from client-side apply cannot be predicted, because you may patch the object but not update it. If you have removed a field from the files, removing it from the object will need another vote; to avoid this, release once more without --server-side';

/** The object without the fields that differ between two ways to the same content. */
export const contentOf = (object: JsonObject): JsonObject =>
  mapAt(withoutLastApplied(object), ['metadata'], (metadata) =>
    without(metadata as JsonObject, ['managedFields', 'generation']),
  );

/** `requests` are those of a dry run of a server-side apply by `manager`. Those whose object kubectl will migrate get their final state. */
export async function withMigrations(
  kube: KubeApi,
  manager: string,
  requests: readonly PredictedRequest[],
): Promise<readonly PredictedRequest[]> {
  const pending = requests.filter(({ old, object }) => old && clientSideEntries(managedFieldsOf(object)).length > 0);
  const tried = pending.filter(({ isComputed }) => isComputed !== true);
  const stripped = tried.map(({ object, manifest }) =>
    withStringDataOf(manifest?.object ?? {}, contentOf(withoutClientSideFields(object as JsonObject, manager))),
  );
  // Most of the removed fields are defaults, which the API server sets again.
  const answers = await ifPermitted(kube.dryRun('replace', stripped));
  return requests.map((one) => {
    if (!pending.includes(one)) return one;
    const between = one.object as JsonObject;
    const entries = managedFieldsOf(between);
    const migration = { manager, entries };
    if (one.isComputed === true) return { ...one, migration };
    const answer = answers?.[tried.indexOf(one)];
    if (answer === undefined) return withWarning(one, MAY_NOT_UPDATE);
    // With another manager, the second request removes at least the last applied configuration.
    if (manager === KUBECTL_MANAGER && jsonEqual(contentOf(answer), contentOf(between))) return one;
    // The entries of the replacement would say that the author chose the ports that the API server has allocated.
    const object = mapAt(answer, ['metadata'], (metadata) =>
      withMember(metadata as JsonObject, 'managedFields', entries),
    );
    return { ...one, object, migration };
  });
}

function withoutClientSideFields(object: JsonObject, manager: string): JsonObject {
  const [entries, apiVersion] = [managedFieldsOf(object), textAt(object, 'apiVersion')];
  const released = clientSideEntries(entries).filter((one) => textAt(one, 'apiVersion') === apiVersion);
  return withoutReleasedFields(object, released, entriesAfterClientSide(entries, manager, apiVersion));
}

/** Hands the fields of client-side apply to the request's manager, if it needs that. Only `managedFields` change, which needs no vote. Throws CLI_KUBECTL. */
export async function migrateOwnership(kube: KubeApi, request: PredictedRequest, attempt = 1): Promise<void> {
  const { migration, resource, namespace, name } = request;
  if (migration === undefined) return;
  // Not `kube.get`, which may remember the object: controllers have written it since the prediction.
  const live = parseJson(await kube.run(['get', '--raw', pathOf(resource, namespace, name)]));
  const entries = managedFieldsOf(live).length > 0 ? managedFieldsOf(live) : migration.entries;
  if (clientSideEntries(entries).length === 0) return;
  const managedFields = migratedEntries(entries, migration.manager, textAt(live, 'apiVersion'));
  const resourceVersion = textAt(live, 'metadata', 'resourceVersion');
  try {
    await mergePatch(kube, request, { metadata: { managedFields, resourceVersion } });
  } catch (error) {
    if (attempt === ATTEMPTS_MAX || !failedWith(error, 'Conflict')) throw error;
    await migrateOwnership(kube, request, attempt + 1);
  }
}

/** The patch may be longer than a command line, and `kubectl patch` cannot read it from standard input. */
async function mergePatch(kube: KubeApi, { resource, namespace, name }: PredictedRequest, patch: Json): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'kubectl-chain-patch-'));
  try {
    const file = join(directory, 'patch.json');
    writeFileSync(file, canonicalText(patch));
    const type = `${resource.resource}.${resource.version}.${resource.group}`;
    const place = namespace === '' ? [] : [`--namespace=${namespace}`];
    await kube.run(['patch', ...place, '--type=merge', `--patch-file=${file}`, '--', type, name]);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
