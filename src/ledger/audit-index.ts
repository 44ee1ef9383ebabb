import type { ChangeAttributes } from '../types/change.ts';
import type { Leaf } from '../types/leaf.ts';
import type { Payload, TxResult } from '../types/transaction.ts';
import { type AuditIndex, auditKey } from '../schema/audit-keys.ts';
import { basisOfResult, isWarned } from '../governance/basis.ts';
import { formatOf } from './payload-schemas.ts';
import { topicOf } from './topics.ts';

export type AuditEntry = readonly [index: AuditIndex, key: string, leaf: number];

/** The index entries of one recorded transaction. Pure: the same leaf always gives the same entries. */
export function auditEntries(leaf: number, payload: Payload, result: TxResult, timeMs: number): readonly AuditEntry[] {
  const entries: AuditEntry[] = [
    ['kind', payload.kind, leaf],
    ['time', auditKey.time(timeMs), leaf],
    ['decision', result.decision, leaf],
    ...actorsOf(payload).map((actor): AuditEntry => ['actor', actor, leaf]),
  ];
  const proposal = proposalOf(payload, result);
  if (proposal !== null) entries.push(['proposal', String(proposal), leaf]);
  const topic = topicOf(payload, result);
  if (topic !== undefined) entries.push(['topic', topic, leaf]);
  if (result.decision === 'ADMITTED' && result.code !== 'OK')
    entries.push(['admitted', isWarned(result) ? 'warned' : basisOfResult(result).kind, leaf]);
  const changes = changesOf(payload);
  const each = (index: AuditIndex, keyOf: (attributes: ChangeAttributes) => string): void => {
    for (const key of new Set(changes.map(keyOf))) if (key !== '') entries.push([index, key, leaf]);
  };
  each('object', auditKey.object);
  each('operation', ({ operation }) => operation);
  each('namespace', ({ cluster, namespace }) => (namespace === '' ? '' : auditKey.namespace(cluster, namespace)));
  for (const [index, key] of formatOf(payload.kind).indexes(payload, result)) entries.push([index, key, leaf]);
  return entries;
}

/** The proposal that a record opened, used or is about. */
export const proposalOf = (payload: Payload, result: TxResult): number | null =>
  result.proposal ?? ('proposal' in payload ? payload.proposal : null);

/** The changes of the cluster in a transaction, in order. */
export function changesOf(payload: Payload): readonly ChangeAttributes[] {
  if (payload.kind === 'mutation') return [payload.attestation.attributes];
  if (payload.kind !== 'spooled-record') return [];
  return payload.entries.flatMap((entry) => ('gap' in entry ? [] : [entry.attributes]));
}

function actorsOf(payload: Payload): readonly string[] {
  const users = changesOf(payload).map(({ user }) => user);
  return users.length === 0 ? [actorOf(payload)] : [...new Set(users)];
}

/** A Kubernetes user, `<organisation>/<member>`, or the name of a node. */
export function actorOf(payload: Payload): string {
  if (payload.kind === 'mutation') return payload.attestation.attributes.user;
  return 'node' in payload ? payload.node : `${payload.org}/${payload.member}`;
}

/**
 * The previous record about the same object, namespace or topic; null if this is the first. A record about many objects has a predecessor for each of them:
 * `key`, from the audit index, selects one. If several entries are about one object, the first names the earlier leaf, and the others name this leaf
 * itself.
 */
export function previousLeaf(
  payload: Payload,
  prev: Leaf['prev'],
  by: 'object' | 'namespace' | 'topic',
  key: string,
): number | null {
  if (by === 'topic') return prev.topic ?? null;
  if (payload.kind !== 'spooled-record') return prev[by];
  const at = payload.entries.findIndex((entry) => !('gap' in entry) && keyOf(entry.attributes, by) === key);
  return prev.entries?.[at]?.[by] ?? null;
}

function keyOf(attributes: ChangeAttributes, by: 'object' | 'namespace'): string {
  return by === 'object' ? auditKey.object(attributes) : auditKey.namespace(attributes.cluster, attributes.namespace);
}
