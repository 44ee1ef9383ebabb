/** The results of trials stay in a ConfigMap beside the node's, so that `check` can show them without trying anything. */
import { createHash } from 'node:crypto';
import * as z from 'zod';
import { at, textAt } from '../../../../src/change/json.ts';
import { canonicalText } from '../../../../src/codec/index.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { ifReadable } from '../../../../src/review/cluster/api-status.ts';
import type { ItemContext, ItemName, TrialResult } from './item.ts';

/** A change of one of these settings makes the item's last trial worthless, and starts a new one. */
export const SETTINGS_OF: Readonly<Record<ItemName, readonly string[]>> = {
  replicas: [],
  backups: ['backup', 'config.backup', 'env'],
  notifications: ['notify', 'env'],
  heartbeat: ['notify', 'env'],
  port: ['networkPolicy'],
};

const acceptedState = z.object({
  settings: z.string(),
  atMs: z.int().min(0).max(8e15),
  problem: z.string().optional(),
  lastWorkedMs: z.int().min(0).max(8e15).optional(),
  evidence: z.custom<Json>().optional(),
});

interface Place {
  readonly namespace: string;
  readonly name: string;
}

/** Undefined if somebody has damaged the text. */
function jsonIn(configMap: JsonObject | undefined, key: string): Json | undefined {
  try {
    return JSON.parse(textAt(configMap, 'data', key)) as Json;
  } catch {
    return undefined;
  }
}

export const valuesIn = (files: JsonObject | undefined): Json => jsonIn(files, 'values.json') ?? {};

/** A hash, because a receiver's URL is a secret. */
function hashOfSettings(item: ItemName, values: Json): string {
  // Accepting an upload in clear text changes nothing that a trial has tested.
  const tested = JSON.parse(canonicalText(values), (key, value: Json) =>
    key === 'clearText' ? undefined : value,
  ) as Json;
  return createHash('sha256')
    .update(canonicalText(SETTINGS_OF[item].map((key) => at(tested, ...key.split('.')) ?? null)))
    .digest('hex');
}

const configMapPath = (namespace: string, name: string): string => `/api/v1/namespaces/${namespace}/configmaps/${name}`;

function resultIn(stored: JsonObject | undefined, item: ItemName, values: Json): TrialResult | undefined {
  const { data } = acceptedState.safeParse(jsonIn(stored, item));
  return data?.settings === hashOfSettings(item, values) ? data : undefined;
}

export async function readTrialResults(
  kube: KubeApi,
  { namespace, name }: Place,
  values: Json,
): Promise<ItemContext['trials']> {
  const stored = await ifReadable(kube.get(configMapPath(namespace, `${name}-trials`)));
  const items = Object.keys(SETTINGS_OF) as ItemName[];
  return Object.fromEntries(items.map((item) => [item, resultIn(stored, item, values)]));
}

/** Throws CLI_KUBECTL. */
export async function saveTrialResult(
  kube: KubeApi,
  { namespace, name }: Place,
  item: ItemName,
  result: Omit<TrialResult, 'lastWorkedMs'>,
): Promise<void> {
  const [files, stored] = await Promise.all(
    [name, `${name}-trials`].map((one) => kube.get(configMapPath(namespace, one))),
  );
  const values = valuesIn(files);
  const lastWorkedMs = result.problem === undefined ? result.atMs : resultIn(stored, item, values)?.lastWorkedMs;
  const data = { [item]: JSON.stringify({ ...result, lastWorkedMs, settings: hashOfSettings(item, values) }) };
  // The results are deleted with the node's settings.
  const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name, uid: textAt(files, 'metadata', 'uid') }];
  const metadata = { name: `${name}-trials`, namespace, ownerReferences };
  await kube.run(
    ['apply', '--server-side', '--force-conflicts', `--field-manager=kubectl-chain-${item}`, '--filename=-'],
    JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data }),
  );
}
