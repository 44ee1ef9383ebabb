import type { ChangeAttributes } from '../types/change.ts';

/**
 * The indexes that a client can ask for. Each node has its own; they are not part of the state, because every leaf found through them has its own
 * proof. The database keeps the leaves of a key newest first.
 */
export const RECORD_FILTERS = [
  'object',
  'namespace',
  'actor',
  'decision',
  'operation',
  'proposal',
  'kind',
  // An earlier release may have stored the blocks before `KEY.topics`, so these three are complete only from there on.
  'topic',
  // An unusual admission: `warned`, or the kind of its basis.
  'admitted',
  'word',
] as const;

/** The keys of `time` are ordered: block times in milliseconds, with 16 digits. */
export type AuditIndex = (typeof RECORD_FILTERS)[number] | 'time' | 'observation';

/** A letter or digit that continues a word. These scripts put no space around a ticket, so their letters do not. */
export const IN_WORD = String.raw`[[\p{L}\p{N}\p{M}]--[\p{scx=Han}\p{scx=Hiragana}\p{scx=Katakana}\p{scx=Hangul}\p{scx=Thai}]]`;
const WORD = new RegExp(`${IN_WORD}+`, 'gv');

/** The keys of these texts in the index `word`. Both changes of case are needed to give one key to ß and ẞ, and to σ and ς. */
export function wordsOf(...texts: readonly string[]): readonly string[] {
  const words = texts.join(' ').normalize('NFKC').match(WORD) ?? [];
  return [...new Set(words.map((word) => word.toLowerCase().toUpperCase()))];
}

type ObjectName = Pick<ChangeAttributes, 'cluster' | 'group' | 'resource' | 'namespace' | 'name'>;

/** Keys in the form of queries. Names may contain a slash, so a leaf that is found under a key is still compared with the query. */
export const auditKey = {
  /** `<cluster>/<group>/<resource>/<namespace>/<name>`; empty parts stay empty. */
  object: ({ cluster, group, resource, namespace, name }: ObjectName): string =>
    [cluster, group, resource, namespace, name].join('/'),
  namespace: (cluster: string, namespace: string): string => `${cluster}/${namespace}`,
  /** A notarised file, which is in no cluster, by its name or by the SHA-256 of its content. */
  file: (name: string): string => `//files//${name}`,
  /** Block time in milliseconds. */
  time: (timeMs: number): string => String(timeMs).padStart(16, '0'),
} as const;
