/**
 * plural, singular, short names, group, namespaced: the output of `kubectl api-resources` for a cluster without extensions. So reading needs no
 * discovery.
 */
export const BUILTIN_RESOURCES: readonly (readonly [plural: string, singular: string, short: string, group: string, namespaced: boolean])[] = [
  ['configmaps', 'configmap', 'cm', '', true],
  ['endpoints', 'endpoints', 'ep', '', true],
  ['events', 'event', 'ev', '', true],
  ['limitranges', 'limitrange', 'limits', '', true],
  ['namespaces', 'namespace', 'ns', '', false],
  ['nodes', 'node', 'no', '', false],
  ['persistentvolumeclaims', 'persistentvolumeclaim', 'pvc', '', true],
  ['persistentvolumes', 'persistentvolume', 'pv', '', false],
  ['pods', 'pod', 'po', '', true],
  ['podtemplates', 'podtemplate', '', '', true],
  ['replicationcontrollers', 'replicationcontroller', 'rc', '', true],
  ['resourcequotas', 'resourcequota', 'quota', '', true],
  ['secrets', 'secret', '', '', true],
  ['serviceaccounts', 'serviceaccount', 'sa', '', true],
  ['services', 'service', 'svc', '', true],
  ['mutatingwebhookconfigurations', 'mutatingwebhookconfiguration', '', 'admissionregistration.k8s.io', false],
  ['validatingadmissionpolicies', 'validatingadmissionpolicy', '', 'admissionregistration.k8s.io', false],
  ['validatingadmissionpolicybindings', 'validatingadmissionpolicybinding', '', 'admissionregistration.k8s.io', false],
  ['validatingwebhookconfigurations', 'validatingwebhookconfiguration', '', 'admissionregistration.k8s.io', false],
  ['customresourcedefinitions', 'customresourcedefinition', 'crd crds', 'apiextensions.k8s.io', false],
  ['apiservices', 'apiservice', '', 'apiregistration.k8s.io', false],
  ['controllerrevisions', 'controllerrevision', '', 'apps', true],
  ['daemonsets', 'daemonset', 'ds', 'apps', true],
  ['deployments', 'deployment', 'deploy', 'apps', true],
  ['replicasets', 'replicaset', 'rs', 'apps', true],
  ['statefulsets', 'statefulset', 'sts', 'apps', true],
  ['horizontalpodautoscalers', 'horizontalpodautoscaler', 'hpa', 'autoscaling', true],
  ['cronjobs', 'cronjob', 'cj', 'batch', true],
  ['jobs', 'job', '', 'batch', true],
  ['certificatesigningrequests', 'certificatesigningrequest', 'csr', 'certificates.k8s.io', false],
  ['leases', 'lease', '', 'coordination.k8s.io', true],
  ['endpointslices', 'endpointslice', '', 'discovery.k8s.io', true],
  ['ingressclasses', 'ingressclass', '', 'networking.k8s.io', false],
  ['ingresses', 'ingress', 'ing', 'networking.k8s.io', true],
  ['networkpolicies', 'networkpolicy', 'netpol', 'networking.k8s.io', true],
  ['poddisruptionbudgets', 'poddisruptionbudget', 'pdb', 'policy', true],
  ['clusterrolebindings', 'clusterrolebinding', '', 'rbac.authorization.k8s.io', false],
  ['clusterroles', 'clusterrole', '', 'rbac.authorization.k8s.io', false],
  ['rolebindings', 'rolebinding', '', 'rbac.authorization.k8s.io', true],
  ['roles', 'role', '', 'rbac.authorization.k8s.io', true],
  ['priorityclasses', 'priorityclass', 'pc', 'scheduling.k8s.io', false],
  ['csidrivers', 'csidriver', '', 'storage.k8s.io', false],
  ['storageclasses', 'storageclass', 'sc', 'storage.k8s.io', false],
  ['volumeattachments', 'volumeattachment', '', 'storage.k8s.io', false],
]; // prettier-ignore

/**
 * The resource that somebody probably meant with a name that no API server has: `deployment`, `deploy`, or `deployments` of the core
 * group. Undefined if the name may be correct.
 */
export function suggestedResource(
  group: string,
  resource: string,
): { readonly group: string; readonly resource: string } | undefined {
  const [name = ''] = resource.split('/');
  if (name === '' || BUILTIN_RESOURCES.some(([plural, , , known]) => plural === name && known === group))
    return undefined;
  const named = BUILTIN_RESOURCES.filter(([plural, singular, short]) =>
    [plural, singular, ...short.split(' ')].includes(name),
  );
  // Another group with a dot may also have a resource with that name.
  const found = named.find(([, , , known]) => known === group) ?? (/[.*]/.test(group) ? undefined : named[0]);
  return found === undefined ? undefined : { group: found[3], resource: resource.replace(name, found[0]) };
}

export interface ResourceType {
  readonly group: string;
  readonly resource: string;
  readonly isNamespaced: boolean;
  /** The type is in no table, so it is assumed to be namespaced. */
  readonly isCustom?: true;
}

/** The resource of a kind from an ownerReference: exact for built-in kinds; for others by the rule that nearly all follow. */
export function resourceOfKind(group: string, kind: string): ResourceType {
  const singular = kind.toLowerCase();
  const known = BUILTIN_RESOURCES.find(([, name, , knownGroup]) => name === singular && knownGroup === group);
  if (known !== undefined) return { group, resource: known[0], isNamespaced: known[4] };
  const plural = /(?:s|x|ch|sh)$/.test(singular)
    ? `${singular}es`
    : /[^aeiou]y$/.test(singular)
      ? `${singular.slice(0, -1)}ies`
      : `${singular}s`;
  return { group, resource: plural, isNamespaced: true, isCustom: true };
}
