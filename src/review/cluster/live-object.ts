/** How a review reads one object from the reader's cluster. */
import { parseJson } from '../../codec/index.ts';
import { pathOf } from '../../codec/object-path.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import type { Json } from '../../types/json.ts';
import type { ClusterReader } from './reader.ts';

type Address = Pick<ChangeAttributes, 'group' | 'version' | 'resource' | 'namespace' | 'name'>;

/** A proposer chooses every part of it, so each one is encoded. */
export function livePath({ group, version, resource, namespace, name }: Address): string {
  const type = {
    group: encodeURIComponent(group),
    version: encodeURIComponent(version),
    resource: encodeURIComponent(resource),
  };
  return pathOf(type, namespace, name);
}

/** It gives up early, because a voter needs no cluster. Throws CLI_KUBECTL, even if the object merely does not exist. */
export async function liveObject(kube: ClusterReader, address: Address): Promise<Json> {
  return parseJson(await kube.run(['get', '--request-timeout=5s', '--raw', livePath(address)]));
}
