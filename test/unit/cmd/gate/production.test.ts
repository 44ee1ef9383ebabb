import { generateIdentity, identityToRecipient } from 'age-encryption';
import { expect, test } from 'vitest';
import { productionGaps } from '../../../../cmd/kubectl-chain/installation/production/gaps.ts';
import { nodeObjects } from '../../../../cmd/kubectl-chain/installation/node/objects/all.ts';
import { patchOf } from '../../../../cmd/kubectl-chain/installation/node/set.ts';
import { patched, valuesWith } from '../../../../cmd/kubectl-chain/installation/node/values.ts';
import type { JsonObject } from '../../../../src/types/json.ts';

const recipient = await identityToRecipient(await generateIdentity());

function gapsAfter(settings: readonly string[], replicas = 4, pods: readonly JsonObject[] = []): string {
  const installed = valuesWith({
    org: 'acme',
    genesis: '{}',
    members: { alice: '{}' },
    cluster: { name: 'main', hook: 'a' },
  });
  const values = patched(installed, ...settings.map(patchOf));
  const objects = nodeObjects({ name: 'acme', namespace: 'chain', values }) as unknown as JsonObject[];
  const ofKind = (kind: string) => objects.filter((one) => one['kind'] === kind);
  return productionGaps(ofKind('ConfigMap')[0]!, ofKind('NetworkPolicy'), replicas, pods);
}

test('each printed command removes its item from what production lacks', () => {
  const items = gapsAfter([])
    .split(/^(?=! )/m)
    .slice(1);
  const settings = items.map((item) => {
    const line = /node set (.*)/.exec(item)![1]!.replace('AGE_KEY', recipient).replace('CIDR', '10.0.0.0/28');
    return [...line.matchAll(/'([^']*)'|\S+/g)].map(([word, quoted]) => quoted ?? word);
  });
  expect(items).toHaveLength(3);
  for (const [i, item] of items.entries()) expect(gapsAfter(settings[i]!)).toBe(gapsAfter([]).replace(item, ''));
  expect(gapsAfter(settings.flat())).toBe('');
});

test('no printed command replaces the receivers that a node has', () => {
  const gaps = gapsAfter(['notify.receivers=[{url: "https://chat.example", format: text}]']);
  expect(gaps).toContain('heartbeat');
  expect(gaps).not.toContain('notify.receivers');
});

test('a single node is asked to become four replicas', () => {
  expect(gapsAfter([], 1)).toMatch(/^! Replicas: .*\n +kubectl chain node scale 4$/m);
});

test.each([
  [['a', 'b', 'c', 'd'], /^Replicas: 4 of 4 are ready, on 4 machines\.\nStill missing/],
  [['a', 'b', 'c', 'c'], /^! Replicas: 4 of 4 are ready, on 3 machines\. If one machine fails/m],
  [['a', 'b', 'c', ''], /^! Replicas: 3 of 4 are ready, on 3 machines\. See why:\n +kubectl chain status$/m],
])('replicas on the machines %j are counted', (machines, expected) => {
  const pods = machines.map((nodeName, i) => ({
    metadata: { name: `acme-${i}` },
    spec: { nodeName },
    status: { conditions: [{ type: 'Ready', status: nodeName === '' ? 'False' : 'True' }] },
  }));
  expect(gapsAfter([], 4, pods)).toMatch(expected);
});
