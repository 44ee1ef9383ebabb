/** Conflicts of a server-side apply. kubectl names the fields and their owners, but not the objects. */
import { ChainError, isChainError } from '../../../../src/errors/chain-error.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { textAt } from '../../../../src/change/json.ts';
import type { KubeApi } from '../cluster/kube-api.ts';
import { nameOf } from '../../../../src/review/cluster/objects.ts';
import { conflictsIn, failedWith } from '../../../../src/review/cluster/api-status.ts';

/** For each object that cannot be applied with these flags: the fields that others own, as text. `ignored`: a manager whose fields do not count. */
export async function conflictsOf(
  kube: KubeApi,
  objects: readonly JsonObject[],
  flags: readonly string[],
  ignored?: string,
): Promise<ReadonlyMap<JsonObject, string>> {
  try {
    await kube.dryRun('apply', objects, flags);
    return new Map();
  } catch (error) {
    if (!isChainError(error, 'CLI_KUBECTL')) throw error;
    const owners = conflictsIn(error.payload.reason).filter(({ manager }) => manager !== JSON.stringify(ignored));
    if (!failedWith(error, 'apply-conflict') || owners.length === 0) return new Map();
    const text = owners.map(({ manager, fields }) => `${manager} owns ${fields.join(', ')}`).join('; ');
    if (objects.length === 1) return new Map([[objects[0] as JsonObject, text]]);
    const middle = objects.length >> 1;
    const first = await conflictsOf(kube, objects.slice(0, middle), flags, ignored);
    return new Map([...first, ...(await conflictsOf(kube, objects.slice(middle), flags, ignored))]);
  }
}

/** The error of a dry run of these objects, with the names of those that conflict. Any other error stays as it is. */
export async function withConflictsNamed(
  error: unknown,
  kube: KubeApi,
  objects: readonly JsonObject[],
  flags: readonly string[],
): Promise<unknown> {
  if (!failedWith(error, 'apply-conflict')) return error;
  const lines = [...(await conflictsOf(kube, objects, flags))].map(
    ([object, text]) => `${textAt(object, 'kind').toLowerCase()}/${nameOf(object)}: ${text}`,
  );
  if (lines.length === 0) return error;
  const reason = [
    'the server-side apply would fail with a conflict, so nothing is proposed',
    ...lines,
    'To take these fields over, add --force-conflicts, both here and when you apply.',
    'To leave them as they are, remove them from your files.',
  ].join('\n');
  return new ChainError('CLI_KUBECTL', { command: 'apply', reason }, { cause: error });
}
