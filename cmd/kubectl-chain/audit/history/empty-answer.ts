/** What `audit` says instead of a list: what it searched, whether a name may be mistyped, and how to search more widely. */
import { allOf, anyOf } from '../../../../src/codec/english.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { qualifiedResource } from '../../../../src/review/cluster/objects.ts';
import type { Session } from '../../core/chain/session.ts';
import { hasActed } from './audit-filters.ts';
import type { AuditOptions, Query } from './audit-query.ts';

const FILTERS = ['reason', 'approver', 'proposal', 'actor', 'operation', 'decision', 'persisted', 'findings'] as const;

/** An empty list may be the true answer, so these are notes. Throws CLI_USAGE and CLI_RESOURCE_TYPE if it can only be a mistake. */
export async function whyEmpty(session: Session, query: Query, options: AuditOptions): Promise<readonly string[]> {
  const { resource, name, namespace, chain } = query;
  // Checked only now, because the names of roles and users may contain an asterisk.
  const pattern = [name, options.actor].find((text) => text?.includes('*') === true);
  if (typeof pattern === 'string') throw usageError(`"${pattern}": audit takes exact names, not patterns`);
  const type = resource === null ? '' : qualifiedResource(resource);
  // The group of a custom resource has a dot.
  if (resource?.isCustom === true && !resource.group.includes('.')) throw new ChainError('CLI_RESOURCE_TYPE', { type });
  const objects = name === null ? type : `${type}/${name}`;
  const cluster = chain?.cluster ?? options.clusterName;
  const places = [
    ...(resource?.isNamespaced === false ? [] : [namespace === null ? 'all namespaces' : `namespace ${namespace}`]),
    cluster === undefined ? 'all clusters' : `cluster ${cluster}`,
  ];
  const scope = `${objects === '' ? '' : `of ${objects} `}in ${places.join(' of ')}`;
  const [filters, period] = [flagsOf(options, FILTERS), flagsOf(options, ['since', 'until'])];
  const when = period.length === 0 ? 'from the beginning of the log until now' : `in the period ${period.join(' ')}`;
  const notes = [`searched the records ${scope}, ${when}${filters.length === 0 ? '' : `, for ${allOf(filters)}`}`];
  if (resource?.isCustom === true)
    notes.push(`audit cannot check whether the type ${type} exists; make sure that it is written as PLURAL.GROUP`);
  if (query.actors.length === 1 && options.actor !== undefined && !(await hasActed(session, options.actor)))
    notes.push(`no record has the actor ${options.actor}; give the full name of a Kubernetes user, or ORG/MEMBER`);
  if (chain !== null && (await session.reader.state([chain.latestKey])).values.get(chain.latestKey) === undefined)
    notes.push(
      `the log has no record at all ${chain.by === 'object' ? scope : `in ${places.join(' of ')}`}; check the spelling`,
    );
  if (options.reason !== undefined)
    notes.push('--reason finds whole words in any case, and takes no patterns: SHOP finds SHOP-7, but SHO does not');
  const narrowing = [...period, ...(filters.length > 1 ? filters : [])];
  const wider = [
    ...(namespace === null ? [] : ['use -A for all namespaces']),
    ...(narrowing.length === 0 ? [] : [`leave out ${anyOf(narrowing)}`]),
  ];
  return wider.length === 0 ? notes : [...notes, `to search more widely, ${wider.join(', or ')}`];
}

/** Those of the flags that were given, as the user would type them. */
const flagsOf = (options: AuditOptions, names: readonly (keyof AuditOptions)[]): readonly string[] =>
  names.flatMap((name) => {
    const value = options[name];
    if (typeof value !== 'string') return value === true ? [`--${name}`] : [];
    return [`--${name} ${/\s/.test(value) ? `"${value}"` : value}`];
  });
