import type { JsonObject } from '../../../../src/types/json.ts';
import { KubeApi, objectsIn } from '../cluster/kube-api.ts';

const RBAC = 'rbac.authorization.k8s.io';
const ADMISSION = 'admissionregistration.k8s.io';

type Listed = readonly [group: string, resource: string, kind: string];

/**
 * Lists of the whole cluster that every supported API server has in `v1`. kubectl asks for those of one bundle in turn, and decodes them, so the
 * bundles are short, and lack the lists that can be long, such as RoleBindings and Deployments.
 */
const BUNDLES: readonly (readonly Listed[])[] = [
  [
    [RBAC, 'clusterroles', 'ClusterRole'],
    [RBAC, 'clusterrolebindings', 'ClusterRoleBinding'],
    ['', 'namespaces', 'Namespace'],
    [ADMISSION, 'validatingwebhookconfigurations', 'ValidatingWebhookConfiguration'],
    [ADMISSION, 'mutatingwebhookconfigurations', 'MutatingWebhookConfiguration'],
  ],
  [
    [ADMISSION, 'validatingadmissionpolicies', 'ValidatingAdmissionPolicy'],
    ['storage.k8s.io', 'csidrivers', 'CSIDriver'],
    ['apiregistration.k8s.io', 'apiservices', 'APIService'],
    ['apps', 'daemonsets', 'DaemonSet'],
    ['apps', 'statefulsets', 'StatefulSet'],
  ],
];

const pathOf = ([group, resource]: Listed): string => `${group === '' ? '/api' : `/apis/${group}`}/v1/${resource}`;

/** For a command that needs all these lists, and each only once. Starting kubectl takes longer than reading a short list. */
export class JointLists extends KubeApi {
  readonly #read = new Map<readonly Listed[], Promise<readonly JsonObject[] | undefined>>();

  override async get(path: string): Promise<JsonObject | undefined> {
    const listed = BUNDLES.flat().find((one) => pathOf(one) === path);
    const bundle = BUNDLES.find((some) => listed !== undefined && some.includes(listed));
    const objects = bundle && (await this.#read.getOrInsertComputed(bundle, () => this.#objectsOf(bundle)));
    return objects === undefined ? super.get(path) : { items: objects.filter(({ kind }) => kind === listed?.[2]) };
  }

  /** Undefined unless all could be listed. Single requests then tell which of them the user may read. */
  async #objectsOf(bundle: readonly Listed[]): Promise<readonly JsonObject[] | undefined> {
    const types = bundle.map(([group, resource]) => `${resource}.v1.${group}`).join();
    const { code, stdout } = await this.attempt(['get', types, '--all-namespaces', '--output=json']);
    return code === 0 && stdout.length > 0 ? objectsIn(stdout) : undefined;
  }
}
