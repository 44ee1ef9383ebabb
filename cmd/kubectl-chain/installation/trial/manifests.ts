import { mergePatch } from '../node/merge.ts';
import { nodeObjects, nodeService } from '../node/objects/all.ts';
import { NODE_LABEL, type KubeObject } from '../node/objects/parts.ts';
import { hookObjects } from '../node/objects/shared.ts';
import { imageValues, valuesWith, type Labels } from '../node/values.ts';
import { readText } from '../../core/terminal/files.ts';
import type { KeysAndGenesis } from './keys-and-genesis.ts';
import { clusterName, hooks, label, organisations, type Trial } from './layout.ts';

export interface Nodes {
  readonly image: string;
  readonly storageClass: string | undefined;
  readonly isOpenShift: boolean;
}

const labelled = ({ namespace }: Trial, object: KubeObject): object =>
  mergePatch(object, { metadata: { labels: { ...NODE_LABEL, [label]: namespace } } }) as object;

export const namespaceManifest = (trial: Trial, name: string, labels: Labels = {}): object =>
  labelled(trial, { apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels } });

/** Objects that must exist before the keys are created: the chain knows its nodes by the addresses of their Services. */
export function networkManifests(trial: Trial): readonly object[] {
  const { namespace } = trial;
  return [
    namespaceManifest(trial, namespace, { 'pod-security.kubernetes.io/enforce': 'restricted' }),
    ...organisations.map((org) => labelled(trial, nodeService({ name: org, namespace, values: valuesWith({ org }) }))),
  ];
}

/** All other objects of the four nodes. They get no disruption budget, because a trial must not hold up a drain. */
export function nodeManifests(
  trial: Trial,
  { files, genesisFile, pathSecret }: KeysAndGenesis,
  { image, storageClass, isOpenShift }: Nodes,
): readonly object[] {
  const { namespace } = trial;
  const ofNodes = [...files].flatMap(([org, stringData]) => {
    const values = valuesWith({
      org,
      image: imageValues(image),
      genesis: readText(genesisFile),
      keysSecret: org,
      cluster: {
        name: clusterName,
        hook: hooks.find(({ orgs }) => orgs.includes(org))?.name,
        podsRewritten: isOpenShift,
      },
      storage: { size: '1Gi', storageClassName: storageClass },
      resources: { requests: { cpu: '50m', memory: '128Mi' } },
      assignedIds: isOpenShift,
      shared: false,
    });
    return [
      { apiVersion: 'v1', kind: 'Secret', metadata: { name: org, namespace }, stringData },
      ...nodeObjects({ name: org, namespace, values }).filter(({ kind }) => kind !== 'Service'),
    ];
  });
  const ofHooks = hooks.flatMap(({ name }) => hookObjects(namespace, name, pathSecret));
  return [...ofHooks, ...ofNodes].map((object) => labelled(trial, object));
}
