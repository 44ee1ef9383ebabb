import { at, listAt, selectsLabels, textAt } from '../../../change/index.ts';
import type { Json, JsonObject } from '../../../types/json.ts';
import { keeps, WRITE, type Candidate, type Entry, type Others } from './entry.ts';

const SERVICE_NAME = ['metadata', 'labels', 'kubernetes.io/service-name'];
const MANAGER = ['metadata', 'labels', 'endpointslice.kubernetes.io/managed-by'];
const [SLICER, MIRRORER] = ['endpointslice-controller.k8s.io', 'endpointslicemirroring-controller.k8s.io'];

export const SERVICES: readonly Entry[] = [
  {
    kinds: ['Endpoints'],
    operations: WRITE,
    changes: { fields: ['subsets'], labels: ['*'], annotations: ['*'] },
    text: 'its Service has a selector, and each new address is that of a selected Pod; or it is deleted after its Service',
    given: (endpoints, others) => {
      const { write, namespace, name } = endpoints;
      if (write.operation !== 'DELETE') return hasSelectedPods(endpoints, name, others);
      // The controller may not have seen yet that a deleted Service was created again.
      const uid = textAt(others.cluster.get('services/specs', namespace, name), 'metadata', 'uid');
      return (
        uid === '' ||
        others.recent.named('services/specs', namespace, name).some((one) => textAt(one, 'metadata', 'uid') !== uid)
      );
    },
  },
  {
    kinds: ['EndpointSlice'],
    operations: WRITE,
    changes: {
      fields: ['endpoints', 'ports', 'metadata.ownerReferences', 'metadata.generateName'],
      labels: ['*'],
      annotations: ['*'],
    },
    text: 'a built-in controller manages it, and each new address is that of a selected Pod, or is in the mirrored Endpoints',
    when: (slice) =>
      [SLICER, MIRRORER].includes(textAt(slice.write.before ?? slice.after, ...MANAGER)) &&
      (slice.write.operation !== 'UPDATE' || (keeps(slice, ...MANAGER) && keeps(slice, ...SERVICE_NAME))),
    given: (slice, others) => {
      if (slice.write.operation === 'DELETE') return true;
      const service = textAt(slice.after, ...SERVICE_NAME);
      if (textAt(slice.after, ...MANAGER) === SLICER) return hasSelectedPods(slice, service, others);
      return others.recent
        .named('services/endpoints', slice.namespace, service)
        .some((endpoints) => newAddresses(slice.after, slice.before, endpoints).length === 0);
    },
  },
  {
    kinds: ['Service', 'ServiceCIDR'],
    operations: ['UPDATE'],
    changes: {
      finalizers: ['service.kubernetes.io/load-balancer-cleanup', 'networking.k8s.io/service-cidr-finalizer'],
    },
    text: 'always',
  },
];

interface Address {
  readonly ip: string;
  readonly pod: string;
}

/** Controllers rewrite an IPv6 address in its shortest form. */
const canonicalIp = (ip: Json | undefined): string =>
  typeof ip !== 'string' ? '' : (/^[\da-f:.]+$/i.test(ip) && URL.parse(`http://[${ip}]`)?.host) || ip;

/** Of Endpoints or an EndpointSlice. */
function addressesOf(object: JsonObject): readonly Address[] {
  const address = (ip: Json | undefined, target: Json): Address => ({
    ip: canonicalIp(ip),
    pod: textAt(target, 'targetRef', 'name'),
  });
  if (object['kind'] === 'EndpointSlice')
    return listAt(object, 'endpoints').flatMap((endpoint) =>
      listAt(endpoint, 'addresses').map((ip) => address(ip, endpoint)),
    );
  return listAt(object, 'subsets')
    .flatMap((subset) => [...listAt(subset, 'addresses'), ...listAt(subset, 'notReadyAddresses')])
    .map((one) => address(at(one, 'ip'), one));
}

function newAddresses(object: JsonObject, ...known: readonly JsonObject[]): readonly Address[] {
  const ips = new Set(known.flatMap(addressesOf).map(({ ip }) => ip));
  return addressesOf(object).filter(({ ip }) => !ips.has(ip));
}

function hasSelectedPods({ namespace, before, after }: Candidate, service: string, { recent }: Others): boolean {
  const addresses = newAddresses(after, before);
  return recent.named('services/specs', namespace, service).some((version) => {
    const matchLabels = at(version, 'spec', 'selector');
    if (matchLabels === undefined) return false;
    const serves = (pod: JsonObject, ip: string): boolean =>
      selectsLabels({ matchLabels }, at(pod, 'metadata', 'labels')) &&
      listAt(pod, 'status', 'podIPs').some((one) => canonicalIp(at(one, 'ip')) === ip);
    return addresses.every(({ ip, pod }) => recent.named('pods', namespace, pod).some((one) => serves(one, ip)));
  });
}
