import { expect, test } from 'vitest';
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
