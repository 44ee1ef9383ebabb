/** The namespaces that an event concerns, as globs: `*` for the whole cluster, and an empty list if this node cannot tell. */
import { changedSettings } from '../client/config-title.ts';
import { at, listAt } from '../change/json.ts';
import { GATE_FINDINGS } from '../client/sentences/findings.ts';
import { policyKey } from '../execution/state-keys.ts';
import { BRAKES_KEY, PLANNED_BRAKES_KEY } from '../modules/emergency/state-keys.ts';
import type { Scope } from '../modules/emergency/types.ts';
import { findingKey } from '../modules/findings/state-keys.ts';
import type { Finding } from '../modules/findings/types.ts';
import { decodeDetails } from '../modules/proposals/details.ts';
import type { Proposal } from '../modules/proposals/types.ts';
import type { LedgerReader } from '../ports/ledger-reader.ts';
import { stateDocument } from '../replica/state-document.ts';
import type { ChangeAttributes } from '../types/change.ts';
import type { ConfigChange } from '../types/config-change.ts';
import type { Json } from '../types/json.ts';

type Reader = Pick<LedgerReader, 'stateGet' | 'cluster'>;
type Place = Pick<ChangeAttributes, 'group' | 'resource' | 'namespace' | 'name'>;

export const ALL = '*';

export const namespacesOfScopes = (scopes: readonly Scope[]): readonly string[] =>
  scopes.flatMap(({ namespaces = [ALL] }) => namespaces.map((one) => one || ALL));

/** An object outside of all namespaces, such as a ClusterRoleBinding, can affect each of them. */
const namespaceOf = ({ group, resource, namespace, name }: Place): string =>
  (group === '' && resource === 'namespaces' ? name : namespace) || ALL;

export function namespacesOfFinding({ kind, objects, reports }: Finding): readonly string[] {
  const isCut = reports.some(({ objectCount }) => objectCount > objects.length);
  return GATE_FINDINGS.includes(kind) || objects.length === 0 || isCut ? [ALL] : objects.map(namespaceOf);
}

/** They come from the details, which nodes check, and not from the title or the targets, with which a proposer could avoid a team. */
export function namespacesOfProposal(
  reader: Reader,
  { config }: Proposal,
  details: Uint8Array | undefined,
): readonly string[] {
  if (details === undefined) return config.flatMap((change) => namespacesOfConfig(reader, change));
  const { changes, followUps = [] } = decodeDetails(details);
  return [...changes, ...followUps].map(namespaceOf);
}

function namespacesOfConfig(reader: Reader, change: ConfigChange): readonly string[] {
  const ofPolicy = (name: string): readonly string[] => namespacesOfSpec(stateDocument(reader, policyKey(name))?.spec);
  switch (change.type) {
    case 'policy-put':
      return [...namespacesOfSpec(change.spec), ...ofPolicy(change.name)];
    case 'policy-delete':
      return ofPolicy(change.name);
    case 'exemption-put':
      return ofPolicy(change.policy);
    case 'cluster-put': {
      const before = reader.cluster(change.cluster.name);
      if (before === undefined) return [ALL];
      const settings = changedSettings(before, change.cluster);
      if (settings.some((one) => one !== 'namespaces')) return [ALL];
      const [old, next] = [new Set(before.namespaces ?? [ALL]), new Set(change.cluster.namespaces ?? [ALL])];
      return [...old, ...next].filter((one) => old.has(one) !== next.has(one));
    }
    case 'access-grant':
      return change.namespaces;
    case 'tickets-put':
    case 'brake-plan':
      return namespacesOfScopes(change.match);
    case 'brake-end':
      return (stateDocument(reader, PLANNED_BRAKES_KEY) ?? []).flatMap(({ id, match }) =>
        id === change.brake ? namespacesOfScopes(match) : [],
      );
    case 'brake-set':
      return (stateDocument(reader, BRAKES_KEY) ?? []).flatMap(({ org, match }) =>
        org === change.org ? namespacesOfScopes(match) : [],
      );
    case 'finding-ratify': {
      const finding = stateDocument(reader, findingKey(change.cluster, change.finding));
      return finding === undefined ? [ALL] : namespacesOfFinding(finding);
    }
    // The state no longer has its scope: see `follows` of a notice.
    case 'breakglass-ratify':
      return [];
    default:
      return [ALL];
  }
}

/** The policy of a namespace also covers some objects outside of all namespaces. That does not make it the business of other teams. */
function namespacesOfSpec(spec: unknown): readonly string[] {
  const selectors = listAt(spec as Json | undefined, 'match');
  const named = selectors.flatMap((selector) => {
    if (at(selector, 'namespaces') === undefined) return at(selector, 'scopes') === undefined ? [ALL] : [];
    return listAt(selector, 'namespaces').flatMap((one) => (typeof one === 'string' && one !== '' ? [one] : []));
  });
  return named.length === 0 && selectors.length > 0 ? [ALL] : named;
}
