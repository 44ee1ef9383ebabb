import { at, listAt, textAt } from '../../change/json.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import { factIfSet, factOf, leavesOf, type Fact } from './fact.ts';
import { podFacts, profileFacts } from './pod-facts.ts';
import type { RiskKind } from './risk.ts';

type FactsOf = (object: JsonObject) => Fact[];

/** The values at a dotted path, through lists. */
const valuesAt = (value: Json | undefined, path: string): string[] =>
  leavesOf(value).flatMap(([found, text]) => (found === path ? [text] : []));

/** Any change of `field` counts; the line names the values at `path` in it, or else `otherwise`. */
const wholeField =
  (kind: RiskKind, subject: string, path: string, otherwise: string, field = 'spec'): FactsOf =>
  (object) => {
    const details = object[field] ?? null;
    return [{ ...factOf(kind, subject, [...new Set(valuesAt(details, path))].join(', ') || otherwise), details }];
  };

/** Reviews use these facts only for the roles of other API groups, such as OpenShift's, because `accounts/` judges RBAC. */
const isBroad = (rule: Json): boolean =>
  valuesAt(rule, 'verbs').some((verb) => ['*', 'escalate', 'bind', 'impersonate'].includes(verb)) ||
  ['apiGroups', 'resources', 'nonResourceURLs'].some((field) => valuesAt(rule, field).some((one) => one.includes('*')));

const roleFacts: FactsOf = (role) => [
  ...listAt(role, 'rules').flatMap((rule) => {
    const listed = (field: string, prefix = ''): string => {
      const values = valuesAt(rule, field)
        .map((value) => value || 'core')
        .join(',');
      return values && prefix + values;
    };
    const target = listed('resources') + listed('nonResourceURLs') + listed('apiGroups', ' of ');
    return factIfSet(
      isBroad(rule) ? 'broad-role' : 'role',
      'allows',
      `${listed('verbs')} on ${target}${listed('resourceNames', ' named ')}`,
    );
  }),
  ...factIfSet('role', 'aggregates', at(role, 'aggregationRule', 'clusterRoleSelectors')),
  ...leavesOf(at(role, 'metadata', 'labels')).flatMap(([label, value]) =>
    label.includes('/aggregate-to-') ? factIfSet('role', label, value) : [],
  ),
];

const roleBindingFacts: FactsOf = (binding) => {
  const named = (ref: Json | undefined): string =>
    `${textAt(ref, 'kind')} ${[textAt(ref, 'namespace'), textAt(ref, 'name')].filter(Boolean).join('/')}`;
  const kind = at(binding, 'roleRef', 'name') === 'cluster-admin' ? 'broad-role' : 'role';
  return listAt(binding, 'subjects').flatMap((subject) =>
    factIfSet(kind, `grants ${named(binding['roleRef'])} to`, named(subject)),
  );
};

const serviceFacts: FactsOf = ({ spec, metadata }) => {
  const type = textAt(spec, 'type');
  const ports = valuesAt(spec, 'ports.port');
  const sources = valuesAt(spec, 'loadBalancerSourceRanges').join(', ') || 'anywhere';
  // The selector chooses what is exposed, and annotations decide whether a cloud's load balancer is internal.
  const details = [at(spec, 'selector'), at(metadata, 'annotations')].map((part) => part ?? null);
  const exposed = [
    ...(type === 'NodePort' || type === 'LoadBalancer'
      ? factIfSet('exposed-port', `${type} from ${sources} to ports`, ports)
      : []),
    ...factIfSet('exposed-port', 'externalIPs', at(spec, 'externalIPs')),
  ];
  return [
    ...exposed.map((fact) => ({ ...fact, details: [...details, ports, valuesAt(spec, 'ports.targetPort')] })),
    ...factIfSet('redirected-traffic', 'externalName', at(spec, 'externalName')),
  ];
};

const namespaceFacts: FactsOf = ({ metadata }) => {
  const level = textAt(metadata, 'labels', 'pod-security.kubernetes.io/enforce');
  const levels = level === 'restricted' ? [level, 'baseline'] : [level];
  const kind = level === 'privileged' ? 'pod-privilege' : 'lost-safeguard';
  return levels.flatMap((met) => factIfSet(kind, 'Pod Security level', met));
};

const ingressFacts: FactsOf = ({ spec = null }) => {
  const routes = [...listAt(spec, 'rules'), ...(at(spec, 'defaultBackend') ? [null] : [])];
  const hosts = new Set(routes.map((rule) => textAt(rule, 'host') || 'every host'));
  return factIfSet('routes', 'sets routes for', [...hosts]).map((fact) => ({ ...fact, details: spec }));
};

const routeFacts = wholeField('routes', 'sets routes for', 'hostnames', 'every host');

/** Without the group: a custom resource of the same name, such as Calico's NetworkPolicy or Istio's Gateway, usually has the same job. */
const BY_RESOURCE = new Map<string, FactsOf>([
  ['roles', roleFacts],
  ['clusterroles', roleFacts],
  ['rolebindings', roleBindingFacts],
  ['clusterrolebindings', roleBindingFacts],
  ['namespaces', namespaceFacts],
  ['pods', ({ metadata }) => profileFacts(metadata)],
  ['persistentvolumes', ({ spec }) => factIfSet('host-path', 'hostPath', at(spec, 'hostPath', 'path'))],
  [
    'mutatingwebhookconfigurations',
    wholeField('admission-rules', 'may rewrite', 'rules.resources', 'nothing', 'webhooks'),
  ],
  [
    'validatingwebhookconfigurations',
    wholeField('admission-rules', 'sets checks of', 'rules.resources', 'nothing', 'webhooks'),
  ],
  [
    'validatingadmissionpolicies',
    wholeField('admission-rules', 'sets checks of', 'matchConstraints.resourceRules.resources', 'nothing'),
  ],
  ['validatingadmissionpolicybindings', wholeField('admission-rules', 'sets the scope of', 'policyName', 'nothing')],
  ['services', serviceFacts],
  ['ingresses', ingressFacts],
  ['routes', wholeField('routes', 'sets routes for', 'host', 'a generated host')],
  ['gateways', wholeField('routes', 'sets listeners on', 'listeners.port', 'its ports')],
  ['networkpolicies', wholeField('network-policy', 'sets the allowed traffic', 'policyTypes', 'see its rules')],
  ...['httproutes', 'grpcroutes', 'tlsroutes', 'tcproutes', 'udproutes'].map(
    (resource) => [resource, routeFacts] as const,
  ),
]);

/** `resource` is the attested one: nobody checks an unchanged `kind` in a proposed object. */
export function objectFacts(resource: string, object: JsonObject): readonly Fact[] {
  return [
    ...(BY_RESOURCE.get(resource)?.(object) ?? []),
    ...['spec', 'template'].flatMap((field) => podFacts(object[field], field)),
  ];
}
