import { beforeEach, test } from 'vitest';
import { objectOf, withSpec } from '../signer.ts';
import { deletionOf, labels, needsRecord, passes, pod, startSigner, store } from './stored-objects.ts';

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
