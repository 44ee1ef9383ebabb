import { expect, test } from 'vitest';
import { failureOf } from '../../../../cmd/kubectl-chain/installation/node/rollout.ts';
import type { Pod } from '../../../../src/kube/objects.ts';

test.each([
  ['secret "proxy" not found', true],
  ["couldn't find key url in Secret chain/proxy", true],
  ['failed to sync secret cache: timed out waiting for the condition', false],
])('a container that waits with "%s" will never start: %s', (message, isFatal) => {
  const waiting = { reason: 'CreateContainerConfigError', message };
  const container = { name: 'node', image: '', imageID: '', ready: false, restartCount: 0, state: { waiting } };
  const pod: Pod = { status: { containerStatuses: [container] } };
  expect(failureOf(pod)).toBe(isFatal ? `CreateContainerConfigError: ${message}` : undefined);
});
