/** The changed fields of a request in a few words. The log has their paths, so `audit` and the chat can name them without its content. */

export const isRestart = (pointer: string): boolean =>
  pointer === '/spec/template/metadata/annotations/kubectl.kubernetes.io~1restartedAt';

export interface ChangedField {
  readonly pointer: string;
  /** What happened to its value, if that is known. */
  readonly values?: string;
}

/** One text for each field, the most important first. */
export function fieldWords(fields: readonly ChangedField[]): readonly string[] {
  const texts = fields
    .toSorted((a, b) => rankOf(a.pointer) - rankOf(b.pointer))
    .map(({ pointer, values = '' }) => (isRestart(pointer) ? 'restart' : `${fieldName(pointer)} ${values}`.trim()));
  return [...new Set(texts)];
}

/** What runs comes first, and the labels that every release touches come last. */
function rankOf(pointer: string): number {
  if (pointer.endsWith('/image')) return 0;
  return !isRestart(pointer) && /\/metadata\/|^\/status/.test(pointer) ? 2 : 1;
}

/** A path as people say it: `image`, `env LOG_LEVEL`, `label team`, `resources.limits.cpu`. */
function fieldName(pointer: string): string {
  const name = pointer
    .replace(/^(?:\/spec\/jobTemplate)?(?:\/spec\/template)?(?:\/spec)?(?=\/)/, '')
    .replace(/^\/containers\/\[[^/]*\](?=\/)/, '')
    .replace(/^\/env\/\[name=([^/]*)\](?:\/name|\/value)?(?=\/|$)/, '/env $1')
    .replace(/^\/metadata\/(label|annotation)s\//, '/$1 ')
    .replaceAll('/[name=', '[')
    .replaceAll('/[', '[');
  return name.slice(1).replaceAll('/', '.').replaceAll('~1', '/').replaceAll('~0', '~') || 'many fields';
}
