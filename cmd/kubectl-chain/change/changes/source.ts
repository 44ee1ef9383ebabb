import { difference, pathsOfChanges } from '../../../../src/change/index.ts';
import { textAt } from '../../../../src/change/json.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { ManifestSource } from '../../core/cluster/manifests/source.ts';
import type { PredictedRequest } from '../../core/prediction/canonical.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';

/** Throws CLI_USAGE if both are given. */
export function isSource({ filename = [], kustomize }: ManifestSource): boolean {
  if (filename.length > 0 && kustomize !== undefined) throw usageError('use either -f or -k');
  return filename.length > 0 || kustomize !== undefined;
}

export const stdinFor = async (terminal: Terminal, { filename = [] }: ManifestSource): Promise<string | undefined> =>
  filename.includes('-') ? terminal.readStdin() : undefined;

const keyOf = (object: JsonObject): string => `${textAt(object, 'kind')} ${textAt(object, 'metadata', 'name')}`;

/** Adds to each request the paths in which two renderings of its object differ. The tool will render a third value, which nobody has approved. */
export function withRandomPaths(
  requests: readonly PredictedRequest[],
  source: readonly JsonObject[],
  again: readonly JsonObject[],
): readonly PredictedRequest[] {
  // Objects of one name in several namespaces are in the same order.
  const [first, second] = [Map.groupBy(source, keyOf), Map.groupBy(again, keyOf)];
  return requests.map((one) => {
    if (one.object === null) return one;
    const key = keyOf(one.object);
    const randomPaths = (first.get(key) ?? []).flatMap((object, i) => {
      if (!['', one.namespace].includes(textAt(object, 'metadata', 'namespace')) && one.namespace !== '') return [];
      const other = second.get(key)?.[i];
      return other === undefined ? ['/metadata/name'] : pathsOfChanges(difference(object, other)).paths;
    });
    return randomPaths.length === 0 ? one : { ...one, randomPaths };
  });
}
