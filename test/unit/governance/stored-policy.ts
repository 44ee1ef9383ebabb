import { deployerEntry, namespacePolicy } from '../../../src/review/configuration/policies/namespace-policy.ts';
import type { Selector } from '../../../src/governance/policy.ts';
import { SINCE_VERSION } from '../../../src/types/rules.ts';

/** The standard policy of a namespace as `propose govern` stored it under these rules. A chain keeps it when it is upgraded. */
export function storedPolicy(
  namespace: string,
  require: object,
  appVersion: number,
  deployers: readonly string[] = [],
): ReturnType<typeof namespacePolicy> {
  const { name, spec } = namespacePolicy(namespace, require);
  if (appVersion >= SINCE_VERSION.fewerRights)
    return { name, spec: { ...spec, ...(deployers.length > 0 && { deployers }) } };
  const { exclude } = spec as { readonly exclude: readonly Selector[] };
  const withTrait = (trait: string) => exclude.find(({ traits }) => traits?.join() === trait);
  const { users: _users, credentials: _credentials, ...helmSecrets } = deployerEntry(namespace, 'anybody');
  const free =
    appVersion >= SINCE_VERSION.addOns
      ? exclude
      : [{ ...withTrait('drain'), traits: ['replaced-pod'] }, helmSecrets, withTrait('empty-namespace')];
  return { name, spec: { ...spec, exclude: [...free, ...deployers.map((user) => deployerEntry(namespace, user))] } };
}
