import {
  MIRROR_GROUP,
  MIRROR_KINDS,
  MIRROR_PROGRESS,
  MIRROR_RESOURCES,
  MIRROR_TEXT_MAX,
  MIRROR_VERSION,
  type MirrorFields,
  type MirrorResource,
} from '../../../../src/change/mirror-resources.ts';
import type { ClusterRole, CustomResourceDefinition } from '../../../../src/kube/objects.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';

const READER_ROLE = 'kubectl-chain-mirror-reader';
const labels = { 'app.kubernetes.io/name': 'kubectl-chain' };
const definitionName = (resource: MirrorResource): string => `${resource}.${MIRROR_GROUP}`;

/** Each field is a column, in this order. */
const FIELDS: { [R in MirrorResource]: Record<MirrorFields[R], readonly [description: string, only?: 'wide']> } = {
  proposals: {
    state: ['The state of the vote'],
    execution: ['How far the approved changes have been made'],
    opened: ['When it was proposed'],
    author: ['Who requested it'],
    change: ['Its first change, and the number of others'],
    approvals: ['Organisations that approve and that are needed, for each policy, while the vote is open'],
    policy: ['The policies that need votes for it', 'wide'],
    votes: ['The ballots', 'wide'],
    deadline: ['The end of the vote, or of the approval', 'wide'],
  },
  findings: {
    state: ['SEEN and CONFIRMED are open'],
    opened: ['When an observer first reported it'],
    type: ['How a change avoided the log'],
    subject: ['The webhook or user that it is about'],
    observers: ['The organisations that reported it'],
    objects: ['The first objects that it names', 'wide'],
    closed: ['When it was repaired or ratified', 'wide'],
  },
};

const PROGRESS_COLUMN = {
  name: 'Progress',
  type: 'string',
  jsonPath: `.metadata.annotations.${MIRROR_PROGRESS.replaceAll('.', '\\.')}`,
};

/** The definitions, and a role by which everybody with the built-in role `view` in the whole cluster may read the mirrors. */
export function mirrorManifests(): readonly (CustomResourceDefinition | ClusterRole)[] {
  return [
    ...MIRROR_RESOURCES.map(definitionOf),
    {
      apiVersion: 'rbac.authorization.k8s.io/v1',
      kind: 'ClusterRole',
      metadata: { name: READER_ROLE, labels: { ...labels, 'rbac.authorization.k8s.io/aggregate-to-view': 'true' } },
      rules: [{ apiGroups: [MIRROR_GROUP], resources: MIRROR_RESOURCES, verbs: ['get', 'list', 'watch'] }],
    },
  ];
}

function definitionOf(plural: MirrorResource): CustomResourceDefinition {
  const kind = MIRROR_KINDS[plural];
  const fields = Object.entries<readonly [string, 'wide'?]>(FIELDS[plural]);
  const verified = { type: 'boolean', description: 'Always false: only `kubectl chain` checks proofs' };
  const texts = fields.map(
    ([name, [description]]) => [name, { type: 'string', maxLength: MIRROR_TEXT_MAX, description }] as const,
  );
  const columns = fields.map(([name, [, only]]) => ({
    jsonPath: `.status.${name}`,
    ...(name === 'opened' ? { name: 'Age', type: 'date' } : { name: capitalised(name), type: 'string' }),
    ...(only === 'wide' && { priority: 1 }),
  }));
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: definitionName(plural), labels },
    spec: {
      group: MIRROR_GROUP,
      scope: 'Cluster',
      names: { plural, singular: kind.toLowerCase(), kind, categories: ['chain'] },
      versions: [
        {
          name: MIRROR_VERSION,
          served: true,
          storage: true,
          additionalPrinterColumns: [
            ...columns,
            { name: 'Verified', type: 'boolean', jsonPath: '.status.verified' },
            ...(plural === 'proposals' ? [PROGRESS_COLUMN] : []),
          ],
          schema: {
            openAPIV3Schema: {
              type: 'object',
              description: `An unverified, read-only copy of a ${kind.toLowerCase()} of kubectl-chain. Changing it has no effect, and is undone.`,
              properties: { status: { type: 'object', properties: { ...Object.fromEntries(texts), verified } } },
            },
          },
        },
      ],
    },
  };
}

const capitalised = (name: string): string => name.charAt(0).toUpperCase() + name.slice(1);

/** For `kubectl delete`. Empty if no definition is installed, or without permission to read them. */
export async function installedMirrors(kube: KubeApi): Promise<readonly string[]> {
  const names = MIRROR_RESOURCES.map(definitionName);
  const path = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
  const found = await Promise.all(names.map((name) => kube.get(`${path}/${name}`).catch(() => undefined)));
  if (found.every((definition) => definition === undefined)) return [];
  return [`clusterrole/${READER_ROLE}`, ...names.map((name) => `customresourcedefinition/${name}`)];
}
