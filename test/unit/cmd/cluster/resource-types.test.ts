import { expect, test } from 'vitest';
import { suggestedResource } from '../../../../src/client/builtin-resources.ts';

test.each([
  ['', 'deployments', 'apps/deployments'],
  ['core', 'pods/exec', '/pods/exec'],
  ['apps', 'deployment', 'apps/deployments'],
  ['apps', 'deploy/scale', 'apps/deployments/scale'],
  ['networking.k8s.io', 'ingress', 'networking.k8s.io/ingresses'],
  ['apps', 'deployments', undefined],
  ['', 'pods/*', undefined],
  ['*', 'deployments', undefined],
  ['apps', '*', undefined],
  ['', 'bindings', undefined],
  ['events.k8s.io', 'events', undefined],
  ['example.com', 'service', undefined],
])('a policy with %j %s means %s', (group, resource, meant) => {
  const found = suggestedResource(group, resource);
  expect(found && `${found.group}/${found.resource}`).toBe(meant);
});
