import type { JsonObject } from '../../types/json.ts';
import { ifReadable } from './api-status.ts';
import type { ClusterReader } from './reader.ts';

/** All objects of a list; undefined if the user may not read them, or the API server does not answer. */
export const listOf = (kube: ClusterReader, path: string): Promise<readonly JsonObject[] | undefined> =>
  ifReadable(kube.items(path));

/** All objects of a list; undefined without permission to read them. */
export type List = (path: string) => Promise<readonly JsonObject[] | undefined>;

export const listerOf =
  (kube: ClusterReader): List =>
  (path) =>
    listOf(kube, path);
