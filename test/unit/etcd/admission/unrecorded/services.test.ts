import { beforeEach, test } from 'vitest';
import { objectOf, withMetadata, withSpec } from '../signer.ts';
import {
  deletionOf,
  expectVerdicts,
  FREE,
  labels,
  needsRecord,
  NEEDS_RECORD,
  passes,
  pathOf,
  pod,
  signer,
  startSigner,
  store,
} from './stored-objects.ts';

beforeEach(() => startSigner());

test('a Service gets only the addresses of its Pods', async () => {
  const targetRef = { kind: 'Pod', name: 'web-0' };
  const endpoints = (ip: string) =>
    objectOf('v1', 'Endpoints', 'shop/web', { subsets: [{ addresses: [{ ip, targetRef }] }] });
  const slice = (ip: string, controller = 'endpointslice') =>
    objectOf('discovery.k8s.io/v1', 'EndpointSlice', 'shop/web-a', {
      metadata: {
        labels: {
          'kubernetes.io/service-name': 'web',
          'endpointslice.kubernetes.io/managed-by': `${controller}-controller.k8s.io`,
        },
      },
      endpoints: [{ addresses: [ip], targetRef }],
    });
  const service = objectOf('v1', 'Service', 'shop/web');
  store(withSpec(service, { selector: labels }), { ...pod, status: { podIPs: [{ ip: '10.0.0.1' }] } });
  await passes(endpoints('10.0.0.1'), slice('10.0.0.1'));
  await needsRecord(endpoints('192.0.2.1'), slice('192.0.2.1'));
  store(service, endpoints('2001:db8:0::1'));
  await passes(slice('2001:db8::1', 'endpointslicemirroring'));
  await needsRecord(endpoints('10.0.0.1'), deletionOf(endpoints('')), slice('10.0.0.1', 'endpointslicemirroring'));
});

test('an EndpointSlice keeps its Service and its controller', async () => {
  const service = (name: string) => objectOf('v1', 'Service', `shop/${name}`, { spec: { selector: labels } });
  const slice = (name: string, manager = 'endpointslice-controller.k8s.io') =>
    objectOf('discovery.k8s.io/v1', 'EndpointSlice', 'shop/web-a', {
      metadata: { labels: { 'kubernetes.io/service-name': name, 'endpointslice.kubernetes.io/managed-by': manager } },
    });
  await expectVerdicts([service('web'), service('bank'), objectOf('v1', 'Endpoints', 'shop/web'), slice('web')], {
    'other ports': [FREE, { ...slice('web'), ports: [{ port: 80 }] }],
    'another Service': [NEEDS_RECORD, slice('bank')],
    'another controller': [NEEDS_RECORD, slice('web', 'endpointslicemirroring-controller.k8s.io')],
    'a deletion': [FREE, deletionOf(slice('web'))],
    "a deletion of somebody else's slice": [NEEDS_RECORD, deletionOf(slice('web', 'example.com'))],
  });
});

test('Endpoints are deleted after their Service, even if it has just been created again', async () => {
  const [service, endpoints] = [objectOf('v1', 'Service', 'shop/web'), objectOf('v1', 'Endpoints', 'shop/web')];
  store(service, endpoints);
  await needsRecord(deletionOf(endpoints));
  signer.lost(pathOf(service), 1_000);
  await passes(deletionOf(endpoints));
  store(withMetadata(service, { uid: 'next' }));
  await passes(deletionOf(endpoints));
});
