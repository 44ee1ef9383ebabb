import {
  isGated,
  unlimitedExclusions,
  reachOf,
  RECORD_HOOK,
  type Exclusion,
  type ExclusionSettings,
} from '../../change/index.ts';
import { isAbout } from '../../governance/match.ts';
import type { Policy, PolicySpec, Selector } from '../../governance/policy.ts';
import { clusterKey } from '../../execution/state-keys.ts';
import { expectedHooksKey } from '../../modules/findings/state-keys.ts';
import type { ExpectedHook, ExpectedHooks } from '../../modules/findings/types.ts';
import { ClusterScopes } from '../../views/cluster-scopes.ts';
import { operatorsOf } from '../../views/voted-operators.ts';
import type { Application } from '../../ports/application.ts';
import type { LedgerReader } from '../../ports/ledger-reader.ts';
import { stateText } from '../../replica/state-document.ts';
import type { ClusterId } from '../../types/brand.ts';
import type { ClusterRecord, OperatorWrites } from '../../types/chain.ts';
import type { ChangeAttributes, ObjectPlace } from '../../types/change.ts';
import type { GateScopes } from '../../types/zone.ts';
import { candidatePolicies } from '../../governance/matching/policy-index.ts';

export type MainState = LedgerReader & Pick<Application, 'info'>;

/** What the main chain demands of the cluster's objects. It is replaced, never changed. */
export interface Governance {
  /** The height at which this node first saw it. */
  readonly sinceHeight: number;
  readonly policies: readonly Policy[];
  /** Of the cluster's present webhooks. Empty until observers have seen the installed gate: before that, nobody makes records. */
  readonly expectedHooks: readonly ExpectedHook[];
  readonly hookNames: readonly string[];
  readonly scopes: GateScopes;
  readonly settings: ExclusionSettings;
  readonly operatorWrites: readonly OperatorWrites[];
  readonly operators: readonly Exclusion[];
  /** Whether a policy can hold for any write to this object, or to these of its subresources. */
  governs(place: Omit<ObjectPlace, 'cluster'>, subresources?: readonly string[]): boolean;
}

/** Those that change or delete the stored object. */
const SUBRESOURCES = [
  '',
  'approval',
  'binding',
  'ephemeralcontainers',
  'eviction',
  'finalize',
  'resize',
  'scale',
  'status',
];

/** Asked for every write; reads the state once for each block. */
export function governanceOf(main: MainState, cluster: ClusterId, nodeAgents: readonly string[]): () => Governance {
  const operatorsNow = operatorsOf(main, cluster);
  const clusterScopes = new ClusterScopes(main, cluster);
  let current: Governance | undefined;
  let sources: readonly unknown[] = [];
  let readAt = -1;
  return () => {
    const { height } = main.info();
    if (current !== undefined && height === readAt) return current;
    readAt = height;
    const [record = '{}', gate = '{}'] = [clusterKey(cluster), expectedHooksKey(cluster)].map((key) =>
      stateText(main, key),
    );
    const [policies, { known }] = [main.policies(), operatorsNow()];
    const scopes = clusterScopes.current();
    const found = [record, gate, policies, known, scopes];
    if (current !== undefined && found.every((source, i) => source === sources[i])) return current;
    sources = found;
    const { hooks = [] } = JSON.parse(record) as Partial<ClusterRecord>;
    const { hooks: expected = [], throughVersion = '0' } = JSON.parse(gate) as Partial<ExpectedHooks>;
    const hookNames = [...hooks.map(({ name }) => name), RECORD_HOOK];
    // A vote that accepts a missing webhook must not end the rules.
    const wasInstalled = expected.length > 0 || throughVersion !== '0';
    const enforced = !wasInstalled ? [] : policies.filter(({ spec }) => spec.mode !== 'warn');
    const specs = enforced.map((policy) => ({ spec: widened(policy) }));
    current = {
      sinceHeight: height,
      policies,
      expectedHooks: expected.filter(({ name }) => hookNames.includes(name)),
      hookNames,
      scopes,
      settings: { nodeAgents, namespaces: scopes.first.namespaces },
      operatorWrites: known,
      operators: unlimitedExclusions(known),
      governs: (place, subresources = SUBRESOURCES) =>
        isGated(scopes.confirmed.namespaces, place) &&
        reachOf(place.group, place.resource, 'UPDATE').kind !== 'never' &&
        subresources
          .map((sub) => deletionOf({ ...place, cluster }, sub))
          .some((deletion) => candidatePolicies(specs, deletion).some(({ spec }) => isAbout(spec, deletion))),
    };
    return current;
  };
}

/** The policy for every operation, path and user. A write shows none of them for certain. */
function widened({ spec }: Policy): PolicySpec {
  const isUnconditional = (entry: Selector): boolean =>
    [entry.operations, entry.paths, entry.users, entry.groups].every((part) => part === undefined);
  return {
    ...spec,
    match: spec.match.map(({ operations: _o, paths: _p, users: _u, groups: _g, ...place }) => place),
    exclude: spec.exclude.filter(isUnconditional),
    deployers: [],
  };
}

/** A deletion reaches furthest: also to what is in a namespace, or is defined by a CRD. */
function deletionOf(place: ObjectPlace, subresource: string): ChangeAttributes {
  const unknown = { version: '', uid: '', resourceVersion: '', user: '', options: '', groups: [], paths: [] };
  return { ...place, ...unknown, operation: 'DELETE', subresource, generatedName: false, pathsTruncated: false };
}
