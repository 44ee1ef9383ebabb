import { isChainError } from '../../../../src/errors/chain-error.ts';
import { type ResourceType } from '../../../../src/client/builtin-resources.ts';
import { resourceType, typeAndName } from '../../../../src/review/cluster/resource-types.ts';
import type { RecordJson } from '../../../../src/review/records/record.ts';
import { CHAIN_RESOURCES } from '../../../../src/review/records/transaction-views.ts';

export type Named = Pick<RecordJson, 'group' | 'resource' | 'subresource' | 'name' | 'digest'>;

/** The objects of an audit, in the formats of its table. */
export interface AuditTarget {
  readonly resource: ResourceType | null;
  /** Name of one object; null for all, and if the word may also be a subresource. */
  readonly name: string | null;
  readonly isMeant: (record: Named) => boolean;
  /** An object of the chain itself, which has no history as an object of a cluster. */
  readonly isOfChain: boolean;
}

const SUBRESOURCES: ReadonlySet<string> = new Set([
  'approval', 'attach', 'binding', 'ephemeralcontainers', 'eviction', 'exec', 'finalize', 'log', 'portforward', 'proxy', 'resize', 'scale', 'status', 'token',
]); // prettier-ignore

/** `TYPE`, `TYPE/NAME`, `TYPE NAME`, and with a subresource `deployments.apps/scale [NAME]`. Throws CLI_USAGE, CLI_RESOURCE_TYPE. */
export function auditTargetOf(words: readonly string[]): AuditTarget {
  const [first = '', ...rest] = words;
  if (first === '') return { resource: null, name: null, isMeant: () => true, isOfChain: false };
  const [plural = '', subresource = '', ...more] = first.split('/');
  const isSubresource = SUBRESOURCES.has(subresource);
  const named = isSubresource ? [...more, ...rest] : [];
  const { type, name } = typeAndName(named.length > 0 ? [plural, ...named] : words);
  const { resource, isOfChain } = resourceOf(type);
  const isOfType = (record: Named): boolean => record.group === resource.group && record.resource === resource.resource;
  // An object may have the name of a subresource.
  if (isSubresource && named.length === 0) {
    const isMeant = (record: Named): boolean => [record.subresource, record.name].includes(subresource);
    return { resource, name: null, isMeant: (record) => isOfType(record) && isMeant(record), isOfChain };
  }
  return {
    resource,
    name,
    isMeant: (record) =>
      isOfType(record) &&
      (name === null || record.name === name || (isOfChain && record.digest === name)) &&
      (!isSubresource || record.subresource === subresource),
    isOfChain,
  };
}

function resourceOf(type: string): { readonly resource: ResourceType; readonly isOfChain: boolean } {
  try {
    return { resource: resourceType(type), isOfChain: false };
  } catch (error) {
    const resource = type === 'file' ? 'files' : type;
    if (!isChainError(error, 'CLI_RESOURCE_TYPE') || !CHAIN_RESOURCES.has(resource)) throw error;
    return { resource: { group: '', resource, isNamespaced: false }, isOfChain: true };
  }
}
