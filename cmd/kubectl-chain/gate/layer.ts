import { isChainError } from '../../../src/errors/chain-error.ts';
import type { JsonObject } from '../../../src/types/json.ts';
import type { KubeApi } from '../cluster/kube-api.ts';

/** One layer of the protection. `required`: it should exist in every cluster. The others make a bypass more difficult, or its detection more reliable. */
export interface LayerJson {
  readonly layer: string;
  readonly state: 'ok' | 'missing' | 'unknown';
  readonly required: boolean;
  /** `found` in a few words, for a table. */
  readonly summary: string;
  readonly found: string;
  /** What this layer does not cover, even if it is installed. */
  readonly notCovered: string;
}

/** The summary may be absent if `found` is short. */
export type Layer = Omit<LayerJson, 'summary'> & Partial<Pick<LayerJson, 'summary'>>;

/** All objects of a list; undefined without permission to read them. */
export type List = (path: string) => Promise<readonly JsonObject[] | undefined>;

export async function listOf(kube: KubeApi, path: string): Promise<readonly JsonObject[] | undefined> {
  try {
    const list = await kube.get(path);
    return (list?.['items'] ?? []) as JsonObject[];
  } catch (error) {
    if (isChainError(error, 'CLI_KUBECTL')) return undefined;
    throw error;
  }
}
