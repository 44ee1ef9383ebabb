import { maybe, word, type Contents, type Draw } from './kind.ts';

/** A range for documentation (RFC 5737). */
const ADDRESS_PREFIX = '192.0.2.';

export const SERVICE_TYPES = ['ClusterIP', 'NodePort', 'LoadBalancer', 'ExternalName'] as const;

/** The fields of a Service that depend on its type. */
export const ofType = (type: string) => ({ type, externalName: type === 'ExternalName' ? 'elsewhere.invalid' : null });

const address = ({ random }: Draw): string => `${ADDRESS_PREFIX}${random.between(1, 254)}`;

export const NETWORK: Contents = {
  Service: ({ random, fixed, namespace }) => ({
    spec: {
      ...(fixed.chance(0.15) ? { clusterIP: 'None' } : ofType(random.pick(SERVICE_TYPES))),
      selector: maybe(random, { app: `${namespace}-deployment-0` }),
      ports: [{ name: 'web', port: 80, targetPort: maybe(random, random.pick([8_000, 'http'])) }],
      sessionAffinity: maybe(random, random.pick(['ClientIP', 'None'])),
      internalTrafficPolicy: maybe(random, 'Local', 0.2),
    },
  }),
  Endpoints: (draw) => ({
    subsets: maybe(draw.random, [{ addresses: [{ ip: address(draw) }, { ip: address(draw) }], ports: [{ port: 80 }] }]),
  }),
  'EndpointSlice.discovery.k8s.io': (draw) => ({
    addressType: 'IPv4',
    endpoints: draw.random.pick([[], [{ addresses: [address(draw)] }]]),
    ports: maybe(draw.random, draw.random.pick([[], [{ port: 80 }]])),
  }),
  'Ingress.networking.k8s.io': ({ random }) => ({
    spec: {
      defaultBackend: { service: { name: word(random), port: { number: 80 } } },
      tls: maybe(random, [{ hosts: ['shop.invalid'] }]),
    },
  }),
  'IngressClass.networking.k8s.io': ({ random }) => ({
    spec: { controller: 'example.com/ingress', parameters: maybe(random, { kind: 'Settings', name: word(random) }) },
  }),
  'NetworkPolicy.networking.k8s.io': ({ random }) => ({
    spec: {
      podSelector: {},
      ingress: maybe(random, random.pick([[], [{}], [{ from: [{ namespaceSelector: {} }] }]])),
      egress: maybe(random, [{ ports: [{ port: random.between(1, 999) }] }]),
    },
  }),
  'IPAddress.networking.k8s.io': () => ({
    spec: { parentRef: { group: 'example.com', resource: 'gateways', name: 'main' } },
  }),
  'ServiceCIDR.networking.k8s.io': ({ fixed }) => ({ spec: { cidrs: [`10.1.${fixed.below(256)}.0/24`] } }),
};
