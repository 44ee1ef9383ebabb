import { canaryNamespace } from '../../../../../src/change/index.ts';
import type { Service } from '../../../../../src/kube/objects.ts';
import { observerBinding, observerRole } from '../../../../../src/review/cluster/observer-rbac.ts';
import { omit } from '../merge.ts';
import type { NodeSpec } from '../values.ts';
import { brokerObjects } from './broker.ts';
import { priorityClasses } from './disruption.ts';
import { monitoringObjects } from './monitoring.ts';
import { configMap } from './node-config.ts';
import { pageObjects } from './page.ts';
import {
  cometbftPortFrom,
  genesisOf,
  isObserver,
  metadataOf,
  networkPolicy,
  nonEmpty,
  portsFrom,
  selectorOf,
  when,
  type KubeObject,
} from './parts.ts';
import { meshServices, podName } from './replicas.ts';
import { statefulSet } from './stateful-set.ts';
import { uploadObjects } from './upload.ts';

/** What the chart renders for these values, except `shared.yaml`. The StatefulSet is last, because the gate may be down after its update. */
export function nodeObjects(node: NodeSpec): readonly KubeObject[] {
  const { values } = node;
  // A port-forward needs no rule. Inside the cluster, the Job for backups, the broker, the page and pipelines call the API directly.
  const isPublished = values.service.type !== 'ClusterIP' || !/^$|\.svc(:\d+)?$/.test(values.apiUrl);
  const open = ['peer', ...when(isPublished, 'api'), 'webhook', ...when(values.engine.cometbft, 'cometbft')];
  const inCluster = [...when(!isPublished, 'api'), 'metrics'];
  return [
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: metadataOf(node) },
    ...when(isObserver(values), ...observerBindings(node)),
    ...priorityClasses(node),
    nodeService(node),
    ...meshServices(node),
    ...when(
      values.networkPolicy.enabled,
      networkPolicy(metadataOf(node), selectorOf(node), open, values.networkPolicy.webhookFrom, inCluster),
    ),
    ...monitoringObjects(node),
    ...brokerObjects(node),
    ...pageObjects(node),
    ...uploadObjects(node),
    configMap(node),
    statefulSet(node),
  ];
}

export function nodeService(node: NodeSpec): Service {
  const { service, engine, port, replicas } = node.values;
  const { peer, api, webhook } = portsFrom(port);
  const ports = {
    peer,
    api,
    ...(service.webhook && { webhook }),
    ...(engine.cometbft && { cometbft: cometbftPortFrom(peer) }),
  };
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { ...metadataOf(node), ...nonEmpty({ annotations: service.annotations }) },
    spec: {
      type: service.type,
      // Nodes need each other to become ready. Replicas have other Services for that, so this one leads to any that is ready.
      ...(replicas === 1 && { publishNotReadyAddresses: true }),
      selector: {
        ...selectorOf(node),
        ...(replicas === 1 && { 'statefulset.kubernetes.io/pod-name': podName(node, 0) }),
      },
      ports: Object.entries(ports).map(([name, number]) => ({ name, port: number, targetPort: name })),
    },
  };
}

export function canariesOf({ namespace, values }: NodeSpec): string {
  const record = genesisOf(values).clusters?.find(({ name }) => name === values.cluster.name);
  return values.cluster.canaries || (values.genesis === '' ? namespace : canaryNamespace(record));
}

/** `install` creates both roles. A vote can move the canaries to the node's own namespace. */
function observerBindings(node: NodeSpec): readonly KubeObject[] {
  const name = `${observerRole}-${node.namespace}-${node.name}`;
  const account = { name: node.name, namespace: node.namespace };
  const binding = (kind: 'ClusterRole' | 'Role', namespace: string): KubeObject =>
    observerBinding(kind, { ...omit(metadataOf(node), ['namespace']), name, ...nonEmpty({ namespace }) }, account);
  const namespaces = [...new Set([canariesOf(node), node.namespace])];
  return [binding('ClusterRole', ''), ...namespaces.map((namespace) => binding('Role', namespace))];
}
