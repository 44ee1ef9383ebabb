import { MUTATOR_GROUP, MUTATOR_RESOURCES, mutatorObject, type MutatorObject } from '../../../../src/change/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import type { List } from '../../../../src/review/cluster/list-of.ts';

/** The version of admission policies depends on the cluster. */
const POLICY_VERSIONS = ['v1', 'v1beta1', 'v1alpha1'];

/** The objects of all mutators of a cluster; undefined if `list` may not read them. */
export async function listMutatorObjects(list: List): Promise<readonly MutatorObject[] | undefined> {
  const [webhooks = '', policies = '', bindings = ''] = MUTATOR_RESOURCES;
  const read = async (version: string, resource: string): Promise<readonly MutatorObject[] | undefined> =>
    (await list(`/apis/${MUTATOR_GROUP}/${version}/${resource}`))?.map((item) =>
      mutatorObject(resource, item, nativeBackend.sha256),
    );
  const [hooks, ...served] = await Promise.all([
    read('v1', webhooks),
    ...POLICY_VERSIONS.map((version) => read(version, policies)),
  ]);
  const index = served.findIndex((items) => items?.length !== 0);
  const version = POLICY_VERSIONS[index];
  const lists = version === undefined ? [hooks] : [hooks, served[index], await read(version, bindings)];
  return lists.includes(undefined) ? undefined : lists.flatMap((items) => items ?? []);
}
