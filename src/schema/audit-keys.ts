import type { ChangeAttributes } from '../types/change.ts';

/**
 * Each node has its own audit indexes; they are not part of the state, because every leaf found through them has its own proof. The database keeps the
 * leaves of a key newest first. The keys of `time` are ordered: block times in milliseconds, with 16 digits.
 */
const AUDIT_INDEXES = [
  'object',
  'namespace',
  'actor',
  'operation',
  'decision',
  'proposal',
  'kind',
  'time',
  'observation',
] as const;

export type AuditIndex = (typeof AUDIT_INDEXES)[number];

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
