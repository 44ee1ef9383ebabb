import { at, listAt, textAt } from '../../../../src/change/json.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import { factIfSet, leavesOf, type Fact, type Topic } from './fact.ts';
import { podFacts } from './pod-facts.ts';

type FactsOf = (object: JsonObject) => Fact[];

/** The values at a dotted path, through lists. */
const valuesAt = (value: Json | undefined, path: string): string[] =>
  leavesOf(value).flatMap(([found, text]) => (found === path ? [text] : []));

const safeguard = (fact: Fact): Fact => ({ ...fact, isSafeguard: true });

/** Any change of `field` counts; the line names the values at `path` in it, or else `otherwise`. */
const wholeField =
  (topic: Topic, subject: string, path: string, otherwise: string, field = 'spec'): FactsOf =>
  (object) => {
    const details = object[field] ?? null;
    return [{ topic, subject, value: [...new Set(valuesAt(details, path))].join(', ') || otherwise, details }];
  };

const roleFacts: FactsOf = (role) => [
  ...listAt(role, 'rules').flatMap((rule) => {
    const listed = (field: string, prefix = ''): string => {
      const values = valuesAt(rule, field).join(',');
      return values && prefix + values;
    };
    const target = listed('resources') + listed('nonResourceURLs') + listed('apiGroups', ' of ');
    return factIfSet('privilege', 'allows', `${listed('verbs')} on ${target}${listed('resourceNames', ' named ')}`);
  }),
  ...factIfSet('privilege', 'aggregates', at(role, 'aggregationRule', 'clusterRoleSelectors')),
  ...leavesOf(at(role, 'metadata', 'labels')).flatMap(([label, value]) =>
    label.includes('/aggregate-to-') ? factIfSet('privilege', label, value) : [],
  ),
];

const bindingFacts: FactsOf = (binding) => {
  const named = (ref: Json | undefined): string =>
    `${textAt(ref, 'kind')} ${[textAt(ref, 'namespace'), textAt(ref, 'name')].filter(Boolean).join('/')}`;
  return listAt(binding, 'subjects').flatMap((subject) =>
    factIfSet('privilege', `grants ${named(binding['roleRef'])} to`, named(subject)),
  );
};

const serviceFacts: FactsOf = ({ spec, metadata }) => {
  const type = textAt(spec, 'type');
  const ports = valuesAt(spec, 'ports.port');
  // The selector chooses what is exposed, and annotations decide whether a cloud's load balancer is internal.
  const details = [at(spec, 'selector'), at(spec, 'loadBalancerSourceRanges'), at(metadata, 'annotations')].map(
    (part) => part ?? null,
  );
  const exposed = [
    ...(type === 'NodePort' || type === 'LoadBalancer' ? factIfSet('exposure', `${type} for ports`, ports) : []),
    ...factIfSet('exposure', 'externalIPs', at(spec, 'externalIPs')),
  ];
  return [
    ...exposed.map((fact) => ({ ...fact, details: [...details, ports, valuesAt(spec, 'ports.targetPort')] })),
    ...factIfSet('exposure', 'externalName', at(spec, 'externalName')),
    ...factIfSet('exposure', 'loadBalancerSourceRanges', at(spec, 'loadBalancerSourceRanges')).map(safeguard),
  ];
};

const namespaceFacts: FactsOf = ({ metadata }) =>
  factIfSet('privilege', 'Pod Security level', at(metadata, 'labels', 'pod-security.kubernetes.io/enforce')).map(
    (fact) => (fact.value === 'privileged' ? fact : safeguard(fact)),
  );

const routeFacts = wholeField('exposure', 'sets routes for', 'hostnames', 'every host');

/** By kind alone: a custom kind of the same name, such as Calico's NetworkPolicy or Istio's Gateway, usually has the same job. */
const BY_KIND = new Map<string, FactsOf>([
  ['Role', roleFacts],
  ['ClusterRole', roleFacts],
  ['RoleBinding', bindingFacts],
  ['ClusterRoleBinding', bindingFacts],
  ['Namespace', namespaceFacts],
  ['PersistentVolume', ({ spec }) => factIfSet('privilege', 'hostPath', at(spec, 'hostPath', 'path'))],
  ['MutatingWebhookConfiguration', wholeField('privilege', 'may rewrite', 'rules.resources', 'nothing', 'webhooks')],
  ['Service', serviceFacts],
  ['Ingress', wholeField('exposure', 'sets routes for', 'rules.host', 'every host')],
  ['Route', wholeField('exposure', 'sets routes for', 'host', 'a generated host')],
  ['Gateway', wholeField('exposure', 'sets listeners on', 'listeners.port', 'its ports')],
  ['NetworkPolicy', wholeField('exposure', 'sets the allowed traffic', 'policyTypes', 'see its rules')],
  ...['HTTPRoute', 'GRPCRoute', 'TLSRoute', 'TCPRoute', 'UDPRoute'].map((kind) => [kind, routeFacts] as const),
]);

export function objectFacts(object: JsonObject): readonly Fact[] {
  return [
    ...(BY_KIND.get(textAt(object, 'kind'))?.(object) ?? []),
    ...['spec', 'template'].flatMap((field) => podFacts(object[field], field)),
  ];
}
