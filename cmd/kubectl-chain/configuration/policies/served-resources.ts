import { textAt } from '../../../../src/change/json.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import { matchesAnyGlob, matchesGlob } from '../../../../src/governance/pattern.ts';
import type { PolicySpec, ResourcePattern, Selector } from '../../../../src/governance/policy.ts';
import type { UnreachablePart } from '../../../../src/modules/committee/policy-reach.ts';
import { clusterNameOf, withClusterContext, type Session } from '../../core/chain/session.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { qualifiedResource } from '../../../../src/review/cluster/objects.ts';
import { objectsAt } from '../../core/coverage/listing.ts';
import { didYouMean } from '../../../../src/text/nearest.ts';
import { unknownNames, type NameCheck } from './unknown-names.ts';

/** An APIResource, as the API server lists it. */
interface Served {
  /** `deployments`, `deployments/scale`. */
  readonly name: string;
  readonly isNamespaced: boolean;
  /** Other names that people use instead of the plural. */
  readonly otherNames: readonly string[];
  readonly canChange: boolean;
}

/**
 * Finds the resources, namespaces and accounts in policies that the API server of the kube context does not have. They are no reason to refuse a
 * policy, because they may be created later.
 */
export async function checkNames(session: Session, policies: readonly PolicySpec[]): Promise<NameCheck> {
  const cluster = await clusterNameOf(session).catch((error: unknown) => {
    if (!isChainError(error, 'CLI_CLUSTER')) throw error;
    return undefined;
  });
  const isHere = ({ clusters }: PolicySpec): boolean =>
    cluster === undefined ? clusters.includes('*') : matchesAnyGlob(clusters, cluster);
  const { terminal, options, context } = withClusterContext(session);
  // Without a server, kubectl would call its default address.
  if ((options.server ?? context.server) === '' && terminal.env['KUBERNETES_SERVICE_HOST'] === undefined)
    return notChecked('no kube context names an API server');
  const kube = new KubeApi(terminal, { requestTimeout: '5s', ...options });
  const checks = await Promise.all(
    [unknownResources, unknownNames].map((check) =>
      check(kube, policies.filter(isHere)).catch((error: unknown) => {
        if (!isChainError(error)) throw error;
        return notChecked(error.message);
      }),
    ),
  );
  return {
    problemsOf: (policy) => (isHere(policy) ? checks.flatMap(({ problemsOf }) => problemsOf(policy)) : []),
    unchecked: [...new Set(checks.flatMap(({ unchecked }) => unchecked))],
  };
}

async function unknownResources(kube: KubeApi, policies: readonly PolicySpec[]): Promise<NameCheck> {
  const named = policies.flatMap(resourcesOf);
  const groups = [...new Set(named.map(({ group }) => group))].filter((group) => !group.includes('*'));
  const served = new Map(await Promise.all(groups.map(async (group) => [group, await servedIn(kube, group)] as const)));
  const isGroupUnknown = [...served.values()].some((resources) => resources.length === 0);
  const others = objectsAt(isGroupUnknown ? await kube.get('/apis') : undefined, 'groups').map((group) =>
    textAt(group, 'name'),
  );
  return { problemsOf: (policy) => unserved(policy, served, others), unchecked: [] };
}

const notChecked = (reason: string): NameCheck => ({
  problemsOf: () => [],
  unchecked: [`cannot check whether the API server has these resources: ${reason}`],
});

/** Only newer versions of Kubernetes serve these, and a policy does well to name them before the upgrade. */
const UPCOMING = [
  'mutatingadmissionpolicies.admissionregistration.k8s.io',
  'mutatingadmissionpolicybindings.admissionregistration.k8s.io',
  'pods/resize',
];

const resourcesOf = ({ match, exclude }: PolicySpec): readonly ResourcePattern[] =>
  [...match, ...exclude].flatMap(({ resources = [] }) => resources);

/** The resources of all versions of the group; none if there is no such group. */
async function servedIn(kube: KubeApi, group: string): Promise<readonly Served[]> {
  const versions =
    group === ''
      ? ['/api/v1']
      : objectsAt(await kube.get(`/apis/${group}`), 'versions').map(
          (version) => `/apis/${textAt(version, 'groupVersion')}`,
        );
  const lists = await Promise.all(versions.map((path) => kube.get(path)));
  return lists.flatMap((list) =>
    objectsAt(list, 'resources').map((one) => ({
      name: textAt(one, 'name'),
      isNamespaced: one['namespaced'] === true,
      otherNames: [
        textAt(one, 'singularName'),
        textAt(one, 'kind').toLowerCase(),
        ...((one['shortNames'] ?? []) as string[]),
      ],
      canChange: ((one['verbs'] ?? []) as string[]).some((verb) => !['get', 'list', 'watch'].includes(verb)),
    })),
  );
}

function unserved(
  policy: PolicySpec,
  served: ReadonlyMap<string, readonly Served[]>,
  groups: readonly string[],
): readonly UnreachablePart[] {
  return (['match', 'exclude'] as const).flatMap((part) =>
    policy[part].flatMap((selector, i) =>
      (selector.resources ?? []).flatMap((pattern, j) => {
        const known = served.get(pattern.group);
        const reason = known === undefined ? undefined : problemOf(pattern, selector, known, groups);
        return reason === undefined ? [] : [{ path: `spec.${part}[${i}].resources[${j}]`, reason }];
      }),
    ),
  );
}

function problemOf(
  { group, resource }: ResourcePattern,
  { namespaces }: Selector,
  served: readonly Served[],
  groups: readonly string[],
): string | undefined {
  const title = qualifiedResource({ group, resource });
  if (served.length === 0)
    return `the API server has no API group ${group}${didYouMean(group, groups)}: the rule matches nothing until the group is installed`;
  const found = served.filter(({ name }) => fits(resource, name));
  if (found.length === 0) {
    if (UPCOMING.includes(title)) return undefined;
    const near = didYouMean(
      resource,
      served.map((one) => one.name),
    );
    const [name = '', ...subresource] = resource.split('/');
    const meant = served.find(({ otherNames }) => otherNames.includes(name))?.name;
    return meant === undefined
      ? `the API server has no resource ${title}${near}: the rule matches nothing until the resource is installed`
      : `the API server has no resource ${title}: write ${[meant, ...subresource].join('/')}`;
  }
  if (!found.some(({ canChange }) => canChange))
    return `${title} is read-only: nobody can change it, so the rule matches nothing`;
  const isOutside = found.every(({ name, isNamespaced }) => !isNamespaced && !name.startsWith('namespaces'));
  return isOutside && namespaces !== undefined && !matchesAnyGlob(namespaces, '')
    ? `${title} is not namespaced: move it to an entry without namespaces`
    : undefined;
}

function fits(pattern: string, name: string): boolean {
  const [wanted = '', wantedPart = ''] = pattern.split('/');
  const [resource = '', part = ''] = name.split('/');
  return matchesGlob(wanted, resource) && matchesGlob(wantedPart, part);
}
