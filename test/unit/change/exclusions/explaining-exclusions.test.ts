import { expect, test } from 'vitest';
import { exclusionsFor, isExcludedWrite } from '../../../../src/change/index.ts';
import { explainingExclusions } from '../../../../src/change/exclusions/explaining-exclusions.ts';

const installed = exclusionsFor({ nodeAgents: ['kwok'] });
const labelled = (...keys: string[]) => ({
  metadata: { name: 'x', labels: Object.fromEntries(keys.map((key) => [key, 'true'])) },
});

test.each([
  ['UPDATE', '', 'pods', ['app'], false],
  ['UPDATE', '', 'persistentvolumes', ['app'], false],
  ['UPDATE', '', 'nodes', ['app'], true],
  ['CREATE', 'networking.k8s.io', 'ipaddresses', [], false],
  ['CREATE', 'networking.k8s.io', 'ipaddresses', ['ipaddress.kubernetes.io/managed-by'], true],
  ['CREATE', 'apiregistration.k8s.io', 'apiservices', [], false],
  ['CREATE', 'apiregistration.k8s.io', 'apiservices', ['kube-aggregator.kubernetes.io/automanaged'], true],
] as const)(
  'P4 the control plane explains %s of %s/%s with the new labels %j: %s',
  (operation, group, resource, labels, isExplained) => {
    const served = { group, version: 'v1', resource, kind: '', namespaced: false };
    const write = [operation, served, labelled(...labels), operation === 'UPDATE' ? labelled() : null] as const;
    expect(isExcludedWrite(installed, ...write)).toBe(true);
    expect(isExcludedWrite(explainingExclusions(installed), ...write)).toBe(isExplained);
  },
);
