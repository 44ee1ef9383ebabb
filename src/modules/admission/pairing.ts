import type { Hash, StateKey } from '../../types/brand.ts';
import type { ClusterRecord } from '../../types/chain.ts';
import type { ChangeAttestation } from '../../types/change.ts';
import type { DocumentReader } from '../../execution/documents.ts';
import type { Execution, Chain } from '../../execution/execution.ts';
import { putExpiring, putUntilHeight } from '../../execution/expiry.ts';
import { pairKey, type PairDocument, type PendingAttestation } from './state-keys.ts';
import type { Payload } from '../../types/transaction.ts';
import type { PairHint } from '../../ports/application.ts';
import { clusterRecord } from '../../execution/active-config.ts';

/**
 * Unpaired witnesses that are kept of one webhook for one change. Retries of a client create several; a flood must not
 * create more.
 */
const WAITING_PER_HOOK_MAX = 16;

/**
 * Adds a witness of a change. If every other webhook has one waiting, returns these, the newest of each webhook. Otherwise
 * returns undefined, and the witness waits until its own notAfterMs. `hasLimit`: whether time counts for this change.
 */
export function pairWitness(
  x: Execution,
  cluster: ClusterRecord,
  attestation: ChangeAttestation,
  witness: PendingAttestation,
  hasLimit: () => boolean,
): readonly PendingAttestation[] | undefined {
  const others = cluster.hooks.filter((hook) => hook.name !== witness.hook);
  if (others.length === 0) return [];
  const key = pairKey(x.chain.changeHashes.pairHash(attestation));
  // Webhooks may have moved to other organisations since: a witness counts for the webhook that its node serves now.
  const waiting = (x.docs.get(key)?.waiting ?? []).filter(
    (other) => !isGone(x, other, hasLimit) && servesHook(cluster, other),
  );
  // The newest, because an older one may remain from a failed attempt. With that one, the other witness of this attempt
  // would have no partner.
  const partners = others.map((hook) => waiting.findLast((other) => other.hook === hook.name));
  const complete = partners.filter((partner) => partner !== undefined);
  if (complete.length === others.length) {
    const left = waiting.filter((other) => !complete.includes(other));
    putWaiting(x, key, left);
    return complete;
  }
  const ofHook = waiting.filter((other) => other.hook === witness.hook);
  const dropped = ofHook.length >= WAITING_PER_HOOK_MAX ? ofHook[0] : undefined;
  putWaiting(x, key, [...waiting.filter((other) => other !== dropped), witness]);
  return undefined;
}

/** Witnesses of this change that wait in the log for those of other webhooks. */
export function waitingWitnesses(docs: DocumentReader, key: Hash, timeMs: number): readonly PendingAttestation[] {
  return (docs.get(pairKey(key))?.waiting ?? []).filter(
    ({ notAfterMs, untilHeight }) => untilHeight !== undefined || notAfterMs >= timeMs,
  );
}

function isGone(x: Execution, { notAfterMs, untilHeight }: PendingAttestation, hasLimit: () => boolean): boolean {
  if (untilHeight === undefined) return notAfterMs < x.timeMs;
  return untilHeight < x.height || (notAfterMs < x.timeMs && hasLimit());
}

function servesHook(cluster: ClusterRecord, { hook, org }: PendingAttestation): boolean {
  return cluster.hooks.some((candidate) => candidate.name === hook && candidate.orgs.includes(org));
}

function putWaiting(x: Execution, key: StateKey<PairDocument>, waiting: readonly PendingAttestation[]): void {
  const untilHeight = Math.max(...waiting.map((w) => w.untilHeight ?? -1));
  if (waiting.length === 0) x.docs.delete(key);
  // Expires by height only.
  else if (untilHeight >= 0) putUntilHeight(x, key, { untilMs: Number.MAX_SAFE_INTEGER, untilHeight, waiting });
  else putExpiring(x, key, { untilMs: Math.max(...waiting.map((w) => w.notAfterMs)), waiting });
}

/** Which change an attestation of `org` belongs to, and how many witnesses the log still needs for it. Null if it has no partner. */
export function pairHintOf(
  chain: Chain,
  docs: DocumentReader,
  payload: Payload,
  org: string,
  timeMs: number,
): PairHint | null {
  if (payload.kind !== 'mutation') return null;
  const { attestation } = payload;
  const hooks = clusterRecord(docs, attestation.attributes.cluster)?.hooks ?? [];
  if (hooks.length < 2) return null;
  const key = chain.changeHashes.pairHash(attestation);
  const waiting = waitingWitnesses(docs, key, timeMs).map(({ hook }) => hook);
  const missing = hooks.filter(({ name, orgs }) => orgs.some((one) => one === org) || !waiting.includes(name));
  return { key, witnesses: missing.length };
}
