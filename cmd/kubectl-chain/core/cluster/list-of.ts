import type { JsonObject } from '../../../../src/types/json.ts';
import { ifReadable } from '../terminal/api-status.ts';
import type { KubeApi } from './kube-api.ts';

/** All objects of a list; undefined if the user may not read them, or the API server does not answer. */
export const listOf = (kube: KubeApi, path: string): Promise<readonly JsonObject[] | undefined> =>
  ifReadable(kube.items(path));

/** All objects of a list; undefined without permission to read them. */
export type List = (path: string) => Promise<readonly JsonObject[] | undefined>;

export const listerOf =
  (kube: KubeApi): List =>
  (path) =>
    listOf(kube, path);
