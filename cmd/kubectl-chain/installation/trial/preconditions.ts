import { existsSync } from 'node:fs';
import { RBAC_GROUP } from '../../../../src/governance/rights.ts';
import type { SelfSubjectAccessReview } from '../../../../src/kube/objects.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { asList, nameOf } from '../../../../src/review/cluster/objects.ts';
import { installedGates } from '../../../../src/review/cluster/configurations.ts';
import { isDefaultClass, refuseNetworkStorage, STORAGE_CLASSES } from '../node/storage-class.ts';
import { readHomeConfig } from '../../core/terminal/home.ts';
import { DEMO_NAMESPACE, keyFiles, pinnedAs, refuse, type Trial } from './layout.ts';

/** Permissions that a trial needs. */
const made: readonly (readonly [group: string, resource: string])[] = [
  ['', 'namespaces'],
  [RBAC_GROUP, 'clusterroles'],
  [RBAC_GROUP, 'clusterrolebindings'],
  ['apiextensions.k8s.io', 'customresourcedefinitions'],
  ['admissionregistration.k8s.io', 'validatingwebhookconfigurations'],
];

export interface TrialRequest {
  /** Existing namespaces; if empty, the trial creates its own. */
  readonly guard: readonly string[];
  readonly storageClass: string | undefined;
  readonly context: string;
}

/** Finds every problem that would stop a trial half-way before anything is created. Throws CLI_TRIAL. */
export async function checkCluster(kube: KubeApi, trial: Trial, asked: TrialRequest): Promise<void> {
  const config = readHomeConfig(trial.home);
  if (existsSync(trial.folder) || pinnedAs(config, trial) !== undefined)
    refuse(`a trial already exists: ${trial.folder}`, removeFirst(trial));
  const taken = keyFiles(trial).find((file) => existsSync(file));
  if (taken !== undefined)
    refuse(
      `${taken} already exists, and the trial needs to create it`,
      'Move the file, or choose another --namespace.',
    );
  const other = config.chains.find(({ kubeContexts }) => kubeContexts.includes(asked.context));
  if (other !== undefined)
    refuse(
      `kube context ${asked.context} already belongs to the chain ${other.name}`,
      `If that chain no longer exists, run \`kubectl chain trust remove ${other.name}\`. Otherwise choose another --context.`,
    );
  await checkRights(kube);
  const [namespaces, gates, classes] = await Promise.all([
    kube.items('/api/v1/namespaces'),
    installedGates(kube),
    kube.items(STORAGE_CLASSES),
  ]);
  const names = namespaces.map(nameOf);
  if (names.includes(trial.namespace)) refuse(`the namespace ${trial.namespace} already exists`, removeFirst(trial));
  if (gates.length > 0)
    refuse(
      `the cluster already has a kubectl-chain webhook: validatingwebhookconfiguration/${gates.join(', ')}`,
      'Use another cluster, or remove the webhook with `kubectl chain uninstall`.',
    );
  checkGuarded(names, trial, asked);
  checkClasses(classes, asked.storageClass);
  await refuseNetworkStorage(kube, asked.storageClass);
}

const removeFirst = ({ namespace }: Trial): string =>
  `Remove it with \`kubectl chain trial --delete --namespace ${namespace}\`, or choose another --namespace.`;

async function checkRights(kube: KubeApi): Promise<void> {
  const reviews = made.map(([group, resource]): SelfSubjectAccessReview => ({
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SelfSubjectAccessReview',
    spec: { resourceAttributes: { group, resource, verb: 'create' } },
  }));
  const shown = '--output=jsonpath={.spec.resourceAttributes.resource}={.status.allowed} ';
  const text = JSON.stringify(asList(reviews));
  const answers = Buffer.from(await kube.run(['create', shown, '--filename=-'], text)).toString('utf8');
  const missing = made.filter(([, resource]) => !answers.split(' ').includes(`${resource}=true`));
  if (missing.length > 0)
    refuse(
      `you are not allowed to create ${missing.map(([, resource]) => resource).join(', ')} in this cluster`,
      'The trial needs the role cluster-admin: use a local cluster (kind, minikube, k3s), or another --context.',
    );
}

function checkGuarded(names: readonly string[], trial: Trial, { guard }: TrialRequest): void {
  if (guard.length === 0 && names.includes(DEMO_NAMESPACE))
    refuse(
      `the namespace ${DEMO_NAMESPACE} already exists, and the trial needs to create it`,
      `To govern the existing namespace, use --guard ${DEMO_NAMESPACE}.`,
    );
  const missing = guard.find((namespace) => !names.includes(namespace));
  if (missing !== undefined) refuse(`--guard ${missing}: the namespace does not exist`, 'Create it first.');
  const system = guard.find((namespace) => namespace.startsWith('kube-') || namespace === trial.namespace);
  if (system !== undefined)
    refuse(
      `--guard ${system}: this is a system namespace; the cluster would stop working if its changes waited for votes`,
      'Choose the namespace of an application, or omit --guard.',
    );
}

function checkClasses(classes: readonly JsonObject[], wanted: string | undefined): void {
  const names = classes.map(nameOf).join(', ') || 'none';
  if (wanted !== undefined && !classes.some((one) => nameOf(one) === wanted))
    refuse(`--storage-class ${wanted}: no such StorageClass; the cluster has ${names}`, 'Choose one of these.');
  if (wanted === undefined && !classes.some(isDefaultClass))
    refuse(
      `the cluster has no default StorageClass (it has: ${names}), and the nodes need four volumes of 1 GiB`,
      'Choose a class with --storage-class.',
    );
}
