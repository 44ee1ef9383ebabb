/** What a controller needs in the cluster. An earlier scenario may have governed RBAC or CRDs, so a refused step gets its votes. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { asAdmin, call, proposalOf } from '../harness/objects.ts';
import { until } from '../harness/outage.ts';
import type { World } from '../harness/with-playground.ts';

async function create({ playground, committee }: World, path: string, body: object): Promise<void> {
  const send = () => call(playground, 'alice', path, { method: 'POST', body });
  const first = await send();
  if (first.status === 201) return;
  await committee.approve(proposalOf(first), ['bob', 'carol']);
  const { status, message } = await send();
  if (status !== 201) throw new Error(`POST ${path}: ${message}`);
}

/** A CRD that accepts every field. */
export async function defineKind(
  world: World,
  apiVersion: string,
  kind: string,
  subresources: object = {},
): Promise<void> {
  const [group, name] = apiVersion.split('/');
  const plural = `${kind.toLowerCase().replace(/y$/, 'ie')}s`;
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  const versions = [{ name, served: true, storage: true, schema, subresources }];
  await create(world, '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
    metadata: { name: `${plural}.${group}` },
    spec: { group, scope: 'Namespaced', names: { plural, kind }, versions },
  });
  await until(
    `${kind} is served`,
    async () => 'items' in (await asAdmin(world.playground, 'GET', `/apis/${apiVersion}/${plural}`)),
  );
}

/** A ServiceAccount with all permissions of RBAC, in a new namespace. */
export async function createAccount(
  world: World,
  namespace: string,
  name: string,
): Promise<{ readonly kubeconfig: string }> {
  const { playground } = world;
  const accounts = `/api/v1/namespaces/${namespace}/serviceaccounts`;
  await create(world, '/api/v1/namespaces', { metadata: { name: namespace } });
  await create(world, accounts, { metadata: { name } });
  await create(world, '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', {
    metadata: { name },
    roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: [{ kind: 'ServiceAccount', namespace, name }],
  });
  const { status } = await asAdmin(playground, 'POST', `${accounts}/${name}/token`, {
    spec: { expirationSeconds: 86_400 },
  });
  const { token } = status as { token: string };
  const { apiServerUrl: server, caFile } = playground.cluster;
  const kubeconfig = join(playground.dir, `${name}.kubeconfig`);
  const config = {
    clusters: [{ name, cluster: { server, 'certificate-authority': caFile } }],
    users: [{ name, user: { token } }],
    contexts: [{ name, context: { cluster: name, user: name, namespace } }],
    'current-context': name,
  };
  writeFileSync(kubeconfig, JSON.stringify(config), { mode: 0o600 });
  return { kubeconfig };
}
