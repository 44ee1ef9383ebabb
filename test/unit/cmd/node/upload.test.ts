import { expect, test } from 'vitest';
import { statefulSet } from '../../../../cmd/kubectl-chain/installation/node/objects/stateful-set.ts';
import { uploadObjects } from '../../../../cmd/kubectl-chain/installation/node/objects/upload.ts';
import { valuesWith } from '../../../../cmd/kubectl-chain/installation/node/values.ts';

const ENCRYPTED = { backup: { recipients: [`age1${'q'.repeat(58)}`] } };

test.each([
  [{}, 'tar.gz'],
  [ENCRYPTED, 'tar.gz.age'],
  [{ config: ENCRYPTED }, 'tar.gz.age'],
])('with %j, rclone copies what the node writes: %s', (settings, ending) => {
  const values = valuesWith({ org: 'acme', backup: { upload: { to: ':s3:bucket' } } }, settings);
  const objects = uploadObjects({ name: 'acme', namespace: 'chain', values });
  expect(JSON.stringify(objects)).toContain(`"--include=/acme.*.${ending}"`);
});

test('with replicas, no claim ties the upload or a replica to one machine, and rclone gets no token', () => {
  const values = valuesWith({
    org: 'acme',
    replicas: 4,
    backup: { upload: { to: 'offsite:bucket', secret: 'rclone' } },
  });
  const node = { name: 'acme', namespace: 'chain', values };
  const objects = uploadObjects(node);
  expect(JSON.stringify([objects, statefulSet(node)])).not.toMatch(/claimName|"podAffinity"/);
  const upload = { name: 'upload', volumeMounts: [{ name: 'backup' }, { name: 'rclone' }] };
  const spec = { initContainers: [{ name: 'fetch' }, upload], containers: [{ name: 'report' }] };
  expect(objects).toMatchObject([{ kind: 'CronJob', spec: { jobTemplate: { spec: { template: { spec } } } } }]);
});
