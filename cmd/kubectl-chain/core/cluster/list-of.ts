import { isChainError } from '../../../../src/errors/chain-error.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { KubeApi } from './kube-api.ts';

/** All objects of a list; undefined if the user may not read them, or the API server does not answer. */
export async function listOf(kube: KubeApi, path: string): Promise<readonly JsonObject[] | undefined> {
  try {
    const list = await kube.get(path);
    return (list?.['items'] ?? []) as JsonObject[];
  } catch (error) {
    if (isChainError(error, 'CLI_KUBECTL')) return undefined;
    throw error;
  }
}

/** All objects of a list; undefined without permission to read them. */
export type List = (path: string) => Promise<readonly JsonObject[] | undefined>;

export const listerOf =
  (kube: KubeApi): List =>
  (path) =>
    listOf(kube, path);
