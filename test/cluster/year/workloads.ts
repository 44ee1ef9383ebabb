import type { Playground } from '../../../tools/playground/playground.ts';
import { asAdmin, createNamespace } from '../harness/objects.ts';
import { until } from '../harness/outage.ts';

export const GOVERNED = 'shop';
export const FREE = 'dev';
export const DRIVER = 'driver';

const deployments = (namespace: string): string => `/apis/apps/v1/namespaces/${namespace}/deployments`;
export const webIn = (namespace: string): string => `${deployments(namespace)}/web`;

/** A Deployment in each namespace, and the account of a driver. The log has no record of them. */
export async function fillCluster(playground: Playground): Promise<void> {
  for (const namespace of [GOVERNED, FREE]) {
    await createNamespace(playground, namespace);
    const labels = { app: namespace };
    const template = { metadata: { labels }, spec: { containers: [{ name: 'web', image: 'web:1' }] } };
    const spec = { replicas: 1, selector: { matchLabels: labels }, template };
    await asAdmin(playground, 'POST', deployments(namespace), { metadata: { name: 'web' }, spec });
    await untilScheduled(playground, namespace, 1);
  }
  await asAdmin(playground, 'POST', `/api/v1/namespaces/${FREE}/serviceaccounts`, { metadata: { name: DRIVER } });
}

/** Shows that people, the controllers and the scheduler can write. */
export async function scaleUp(playground: Playground): Promise<void> {
  const { spec } = await asAdmin(playground, 'GET', webIn(FREE));
  const replicas = (spec as { readonly replicas: number }).replicas + 1;
  await asAdmin(playground, 'PATCH', webIn(FREE), { spec: { replicas } });
  await untilScheduled(playground, FREE, replicas);
}

function untilScheduled(playground: Playground, namespace: string, replicas: number): Promise<void> {
  return until(`${replicas} Pods of ${namespace} have a Node`, async () => {
    const { items } = await asAdmin(
      playground,
      'GET',
      `/api/v1/namespaces/${namespace}/pods?fieldSelector=spec.nodeName!=`,
    );
    return (items as readonly unknown[]).length === replicas;
  });
}

export interface Pod {
  readonly metadata: {
    readonly name: string;
    readonly labels?: { readonly app?: string };
    readonly deletionTimestamp?: string;
  };
  readonly spec: {
    readonly containers: readonly {
      readonly image: string;
      readonly envFrom?: readonly { readonly configMapRef: { readonly name: string } }[];
    }[];
  };
  readonly status: { readonly phase: string };
}

/** Of the governed namespace. */
export const podsOf = async (playground: Playground): Promise<readonly Pod[]> =>
  (await asAdmin(playground, 'GET', `/api/v1/namespaces/${GOVERNED}/pods`))['items'] as readonly Pod[];

export const isServing = ({ metadata, status }: Pod): boolean =>
  status.phase === 'Running' && metadata.deletionTimestamp === undefined;
