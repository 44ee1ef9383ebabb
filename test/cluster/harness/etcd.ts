import { readFileSync } from 'node:fs';
import { Agent, request } from 'node:https';
import type { Cluster } from '../../../tools/control-plane/cluster.ts';

/** Writes without the API server: etcd's own JSON gateway (etcd.io/docs/v3.6/dev-guide/api_grpc_gateway). */
async function post({ etcd }: Cluster, path: string, body: object): Promise<void> {
  const agent = new Agent({
    ca: readFileSync(etcd.caFile),
    cert: readFileSync(etcd.certFile),
    key: readFileSync(etcd.keyFile),
  });
  try {
    await new Promise<void>((resolve, reject) => {
      const sent = request(`${etcd.endpoint}${path}`, { method: 'POST', agent }, (response) => {
        let text = '';
        response.setEncoding('utf8').on('data', (part: string) => (text += part));
        response.on('end', () =>
          response.statusCode === 200 ? resolve() : reject(new Error(`etcd: ${response.statusCode ?? 0} ${text}`)),
        );
      });
      sent.on('error', reject);
      sent.end(JSON.stringify(body));
    });
  } finally {
    agent.destroy();
  }
}

const base64 = (text: string): string => Buffer.from(text).toString('base64');

interface Stored {
  readonly metadata: { readonly name: string; readonly namespace: string; readonly uid?: string };
}

/** For built-in resources: the keys of custom ones begin with their group. */
const keyOf = (resource: string, { name, namespace }: Stored['metadata']): string =>
  base64(`/registry/${resource}/${namespace}/${name}`);

/** The API server can read objects that are stored as JSON. */
export function putIntoEtcd(cluster: Cluster, resource: string, object: Stored): Promise<void> {
  return post(cluster, '/v3/kv/put', { key: keyOf(resource, object.metadata), value: base64(JSON.stringify(object)) });
}

export function putConfigMapIntoEtcd(cluster: Cluster, object: Stored): Promise<void> {
  return putIntoEtcd(cluster, 'configmaps', { apiVersion: 'v1', kind: 'ConfigMap', ...object } as Stored);
}

export function deleteConfigMapFromEtcd(cluster: Cluster, namespace: string, name: string): Promise<void> {
  return post(cluster, '/v3/kv/deleterange', { key: keyOf('configmaps', { namespace, name }) });
}

export function compactEtcd(cluster: Cluster, revision: string): Promise<void> {
  return post(cluster, '/v3/kv/compaction', { revision });
}

/** An API server answers from its cache until this key tells it of the compaction, which it checks every 15 s. */
export async function compactEtcdAndCaches(cluster: Cluster, revision: string): Promise<void> {
  await post(cluster, '/v3/kv/put', { key: base64('compact_rev_key'), value: base64(revision) });
  await compactEtcd(cluster, revision);
}

/** `path`: below `/registry`, such as `namespaces/shop`. */
export function deleteFromEtcd(cluster: Cluster, path: string): Promise<void> {
  return post(cluster, '/v3/kv/deleterange', { key: base64(`/registry/${path}`) });
}
