import type { Prng } from '../../../sim/world/prng.ts';
import { maybe, text, word, type Content } from './kind.ts';

export const ORDER_VERSIONS = ['v1', 'v2'] as const;

const STRING = { type: 'string' };
const OPEN = { 'x-kubernetes-preserve-unknown-fields': true };
const record = (properties: object, more: object = {}) => ({ type: 'object', properties, ...more });

/** Each version and each edition of the CRD has other defaults. Only a whole edition may lack a field: its loss through one version is a finding. */
function schema(random: Prng, legacy: object | undefined): object {
  const spec = record({
    note: STRING,
    replicas: { type: 'integer', default: 1 },
    tier: { ...STRING, default: maybe(random, random.pick(['gold', 'silver'])) },
    legacy,
    price: { type: 'number' },
    port: { 'x-kubernetes-int-or-string': true },
    comment: { ...STRING, nullable: true, default: 'none' },
    delivery: record({ days: { type: 'integer', default: 2 } }, { default: maybe(random, {}) }),
    steps: { type: 'array', ...OPEN, items: { type: 'object' } },
    extras: { type: 'array', items: { type: 'object', ...OPEN } },
    values: record({ known: record({ on: { type: 'boolean', default: true } }) }, OPEN),
    sizes: { type: 'object', additionalProperties: record({ unit: { ...STRING, default: 'cm' } }) },
    lines: {
      type: 'array',
      'x-kubernetes-list-type': 'map',
      'x-kubernetes-list-map-keys': ['name'],
      items: record({ name: STRING, count: { type: 'integer', default: 1 } }, { required: ['name'] }),
    },
    manifest: { type: 'object', ...OPEN, 'x-kubernetes-embedded-resource': true },
  });
  return record({ spec, status: { type: 'object', ...OPEN } });
}

/** The spec of the CRD `orders.GROUP`. */
export function orderDefinition(group: string, isNamespaced: boolean, random: Prng): object {
  const stored = random.pick(ORDER_VERSIONS);
  const legacy = maybe(random, STRING, 0.7);
  const scale = { specReplicasPath: '.spec.replicas', statusReplicasPath: '.status.replicas' };
  return {
    group,
    scope: isNamespaced ? 'Namespaced' : 'Cluster',
    names: { plural: 'orders', kind: 'Order' },
    versions: ORDER_VERSIONS.map((name) => ({
      name,
      served: true,
      storage: name === stored,
      subresources: { status: {}, scale },
      schema: { openAPIV3Schema: schema(random, legacy) },
    })),
  };
}

export const definition: Content = ({ name, random }) => ({
  spec: orderDefinition(name.slice('orders.'.length), true, random),
});

export const order: Content = ({ random }) => ({
  spec: {
    note: text(random),
    tier: maybe(random, 'bronze', 0.2),
    legacy: maybe(random, word(random), 0.3),
    price: maybe(random, random.pick([0, 0.1, 1e21, 1e-7, Number.MAX_SAFE_INTEGER])),
    port: maybe(random, random.pick([80, 'http'])),
    comment: maybe(random, null),
    steps: maybe(random, [{ run: word(random) }], 0.7),
    extras: maybe(random, [{}, { deep: { list: [], nothing: null, text: text(random) } }]),
    values: maybe(random, { known: maybe(random, {}), free: word(random) }),
    sizes: maybe(random, { 'a/b~c': {} }),
    lines: maybe(random, [{ name: word(random) }, { name: 'always', count: random.below(3) }]),
    manifest: maybe(random, { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: word(random), labels: {} } }),
  },
});
