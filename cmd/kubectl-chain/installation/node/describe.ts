/** A change of settings, in words. */
import { isDeepStrictEqual } from 'node:util';
import type { InstalledNode } from './installed.ts';
import { isMap } from './merge.ts';
import { imageOf } from './objects/parts.ts';
import type { NodeValues } from './values.ts';

/** Longer values are files, such as the genesis. */
const SHOWN_LENGTH_MAX = 400;

type Difference = readonly [key: string, before: unknown, after: unknown];

function differences(before: unknown, after: unknown, path: readonly string[] = []): readonly Difference[] {
  if (isDeepStrictEqual(before, after)) return [];
  if (!isMap(before) || !isMap(after)) return [[path.join('.'), before, after]];
  return Object.keys({ ...before, ...after }).flatMap((key) =>
    differences(before[key], after[key], [...path, key.replaceAll('.', '\\.')]),
  );
}

const isFile = (value: unknown): value is string => typeof value === 'string' && value.length > SHOWN_LENGTH_MAX;
const shown = (value: unknown): string =>
  isFile(value) ? `(${value.length} characters)` : JSON.stringify(value ?? null);
const quoted = (word: string): string => (/^[\w.=-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`);

export function changedSettings(from: NodeValues, to: NodeValues): readonly string[] {
  const view = (values: NodeValues): object => ({
    ...values,
    image: imageOf(values),
    pullPolicy: values.image.pullPolicy,
  });
  return differences(view(from), view(to)).map(([key, before, after]) => `${key}: ${shown(before)} -> ${shown(after)}`);
}

export function helmCommand({ name, namespace, values, statefulSet }: InstalledNode, to: NodeValues): string {
  const release = statefulSet.metadata.annotations?.['meta.helm.sh/release-name'] ?? name;
  const flags = differences(values, to).flatMap(([key, , value]) =>
    isFile(value) ? ['--set-file', `${key}=FILE`] : ['--set-json', `${key}=${shown(value)}`],
  );
  return ['helm', 'upgrade', release, 'CHART', '-n', namespace, '--reset-then-reuse-values', '--atomic', ...flags]
    .map(quoted)
    .join(' ');
}
