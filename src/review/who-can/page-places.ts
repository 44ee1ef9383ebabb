/** Where the cluster shows a voting page. */
import { listAt, textAt } from '../../change/json.ts';
import { pageOf } from '../../governance/members/passkeys.ts';
import type { Organisation } from '../../types/chain.ts';
import type { JsonObject } from '../../types/json.ts';
import { hostOfOrigin } from '../../types/passkey.ts';
import type { List } from '../cluster/list-of.ts';
import { nameOf } from '../cluster/objects.ts';

const PAGE_LABEL = 'app.kubernetes.io/name=kubectl-chain-page';
const ROUTES = [
  { group: 'networking.k8s.io', resource: 'ingresses' },
  { group: 'gateway.networking.k8s.io', resource: 'httproutes' },
];

interface Place {
  readonly namespace: string;
  readonly name: string;
}

export interface PageFacts {
  readonly org: Organisation;
  readonly url: string;
  /** Of the chart's page in this cluster. Its Deployment and its Secret have the same name. */
  readonly services: readonly Place[];
  /** The Ingresses and HTTPRoutes for its host name. */
  readonly routes: readonly (Place & (typeof ROUTES)[number])[];
  /** Some of these could not be listed. */
  readonly isPartial: boolean;
}

const placeOf = (object: JsonObject): Place => ({
  namespace: textAt(object, 'metadata', 'namespace'),
  name: nameOf(object),
});

const hostsOf = (route: JsonObject): readonly unknown[] => [
  ...listAt(route, 'spec', 'rules').map((rule) => textAt(rule, 'host')),
  ...listAt(route, 'spec', 'hostnames'),
];

/** Reads nothing from the cluster unless an organisation has a page. */
export async function readPages(
  list: List,
  orgs: readonly Organisation[],
  chainNamespace = 'chain',
): Promise<readonly PageFacts[]> {
  const pages = orgs.flatMap((org) => [pageOf(org) ?? []].flat().map(({ url }) => ({ org, url })));
  if (pages.length === 0) return [];
  const [services, ...routes] = await Promise.all([
    list(`/api/v1/namespaces/${chainNamespace}/services?labelSelector=${encodeURIComponent(PAGE_LABEL)}`),
    ...ROUTES.map(({ group, resource }) => list(`/apis/${group}/v1/${resource}`)),
  ]);
  return pages.map(({ org, url }) => ({
    org,
    url,
    services: (services ?? [])
      .filter((one) => ['', org.name].includes(textAt(one, 'metadata', 'labels', 'kubectl-chain.dev/org')))
      .map(placeOf),
    routes: ROUTES.flatMap((kind, i) =>
      (routes[i] ?? [])
        .filter((route) => hostsOf(route).includes(hostOfOrigin(url)))
        .map((route) => ({ ...kind, ...placeOf(route) })),
    ),
    // Many clusters have no HTTPRoutes, and their users no permission for them.
    isPartial: services === undefined || routes[0] === undefined,
  }));
}
