import { textAt } from '../../../../src/change/json.ts';
import { utf8Decode } from '../../../../src/codec/index.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { statusIn } from '../../../../src/review/cluster/api-status.ts';
import { objectsIn, type KubeApi } from './kube-api.ts';
import type { ServedResource } from '../../../../src/review/cluster/objects.ts';
import { qualifiedResource } from '../../../../src/review/cluster/objects.ts';
import type { Inventory } from '../../../../src/review/cluster/survey.ts';

/** The gate never sees these. */
const UNGOVERNED = ['events', 'events.events.k8s.io', 'leases.coordination.k8s.io'];

const errorsIn = (stderr: string): readonly string[] => stderr.split('\n').filter((line) => /^error/i.test(line));

/** Two runs of kubectl, however many resources the cluster has. Throws CLI_KUBECTL if the API server does not answer. */
export async function inventoryOf(kube: KubeApi, namespace: string): Promise<Inventory> {
  const discovery = await kube.attempt(['api-resources', '--namespaced', '--verbs=list,delete', '--no-headers']);
  const resources = resourcesIn(utf8Decode(discovery.stdout));
  if (resources.length === 0)
    throw new ChainError('CLI_KUBECTL', {
      command: 'api-resources',
      reason: discovery.stderr.trim().split('\n').at(-1) ?? '',
    });
  const types = resources.map(({ resource, version, group }) => `${resource}.${version}.${group}`).join(',');
  const listed = await kube.attempt(['get', types, `--namespace=${namespace}`, '--output=json']);
  const byKind = new Map(resources.map((one) => [[one.group, one.version, one.kind].filter(Boolean).join('/'), one]));
  const errors = errorsIn(discovery.stderr + listed.stderr);
  if (listed.stdout.length === 0) throw new ChainError('CLI_KUBECTL', { command: 'get', reason: listed.stderr.trim() });
  return {
    namespace,
    objects: objectsIn(listed.stdout).flatMap((object) => {
      const resource = byKind.get(`${textAt(object, 'apiVersion')}/${textAt(object, 'kind')}`);
      return resource === undefined ? [] : [{ resource, object }];
    }),
    forbidden: statusIn(errors.join('\n')).unlisted.map(qualifiedResource),
    errors: errors.filter((line) => statusIn(line).unlisted.length === 0),
  };
}

/** The columns are NAME, SHORTNAMES (may be empty), APIVERSION, NAMESPACED and KIND. Older versions of kubectl print no JSON. */
function resourcesIn(table: string): readonly ServedResource[] {
  return [...table.matchAll(/^(\S+) .*?(?:(\S+)\/)?(\S+) +true +(\S+)$/gm)]
    .map(([, resource = '', group = '', version = '', kind = '']) => ({
      group,
      version,
      resource,
      kind,
      isNamespaced: true,
    }))
    .filter((one) => !UNGOVERNED.includes(qualifiedResource(one)));
}
