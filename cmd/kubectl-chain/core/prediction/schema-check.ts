/**
 * A custom resource gets no dry run while its definition is not served yet. But the API server validates each default in a definition against its
 * schema, so the dry run of a definition that has the object as a default tells whether the object is valid.
 */
import { randomBytes } from 'node:crypto';
import { isList, isObject, member, without } from '../../../../src/change/json.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import { mapConcurrently } from '../../../../src/review/chain/concurrency.ts';
import type { KubeApi } from '../cluster/kube-api.ts';
import { failedWith, invalidFieldsIn } from '../../../../src/review/cluster/api-status.ts';
import { withWarning, type PredictedRequest } from './canonical.ts';
import { withDefaults, type ApplyMethod, type CustomKind } from './custom-kinds.ts';

const CHECKED_AT_ONCE_MAX = 4;
const PLACE = 'properties[object].default';

/** Adds a warning to each request that the API server will refuse under its new schema. `kinds` has the kind of each request that had no dry run. */
export async function withSchemaWarnings(
  kube: KubeApi,
  method: ApplyMethod,
  requests: readonly PredictedRequest[],
  kinds: readonly (CustomKind | undefined)[],
): Promise<readonly PredictedRequest[]> {
  const checked = requests.flatMap((request, i) => {
    const kind = kinds[i];
    return kind && isObject(kind.schema) ? [{ request, kind, probe: definitionWith(request, kind) }] : [];
  });
  const probes = checked.map(({ probe }) => probe);
  const isAnyInvalid = (await refusalOf(kube, probes)) !== '';
  const warned = await mapConcurrently(checked, CHECKED_AT_ONCE_MAX, async ({ request, kind, probe }) => {
    const problems = [
      ...droppedFieldsOf(method, request.manifest?.object ?? {}, kind),
      ...(isAnyInvalid ? invalidFieldsIn(await refusalOf(kube, [probe]), PLACE) : []),
    ];
    const warning = `it does not match the schema of its new CustomResourceDefinition, so expect the API server to refuse it after the vote. Correct this first: ${problems.join('; ')}`;
    return [request, problems.length === 0 ? request : withWarning(request, warning)] as const;
  });
  const byRequest = new Map(warned);
  return requests.map((one) => byRequest.get(one) ?? one);
}

/** The prediction drops unknown fields, and nulls that the schema does not allow. The API server does so only for some tools, and refuses the others. */
function droppedFieldsOf({ creates, flags }: ApplyMethod, manifest: JsonObject, kind: CustomKind): readonly string[] {
  const isServerSide = flags.includes('--server-side');
  const isLenient = creates === 'create' || flags.some((flag) => /^--validate=(false|ignore|warn)$/.test(flag));
  if (isLenient && !isServerSide) return [];
  const dropped = (given: Json, stored: Json | undefined, path: string): readonly string[] => {
    if (stored === undefined && given === null) return isServerSide ? [`${path.slice(1)} must not be null`] : [];
    if (stored === undefined) return [`${path.slice(1)} is an unknown field`];
    if (isList(given) && isList(stored)) return given.flatMap((one, i) => dropped(one, stored[i], `${path}[${i}]`));
    if (!isObject(given)) return [];
    return Object.entries(given).flatMap(([key, one]) => dropped(one, member(stored, key), `${path}.${key}`));
  };
  const content = without(manifest, kind.hasStatus ? ['metadata', 'status'] : ['metadata']);
  return dropped(content, withDefaults(content, kind), '');
}

function definitionWith({ object, name }: PredictedRequest, { schema, hasStatus }: CustomKind): JsonObject {
  const group = `${randomBytes(6).toString('hex')}.dry-run.kubectl-chain.dev`;
  const own = { ...without(object as JsonObject, hasStatus ? ['status'] : []), metadata: { name: name || 'unnamed' } };
  const properties = { object: { ...(schema as JsonObject), 'x-kubernetes-embedded-resource': true, default: own } };
  const version = {
    name: 'v1',
    served: true,
    storage: true,
    schema: { openAPIV3Schema: { type: 'object', properties } },
  };
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `checks.${group}` },
    spec: { group, scope: 'Namespaced', names: { plural: 'checks', kind: 'Check' }, versions: [version] },
  };
}

/** Empty also if the check is impossible, as for a user who may change definitions but not create them. */
async function refusalOf(kube: KubeApi, definitions: readonly JsonObject[]): Promise<string> {
  try {
    await kube.dryRun('create', definitions);
    return '';
  } catch (error) {
    if (!isChainError(error, 'CLI_KUBECTL')) throw error;
    return failedWith(error, 'invalid') ? error.payload.reason : '';
  }
}
