import { expect, test } from 'vitest';
import { KubeApi } from '../../../../cmd/kubectl-chain/core/cluster/kube-api.ts';
import { throughGate } from '../../../../cmd/kubectl-chain/installation/node/gate-bypass.ts';
import { DEFAULT_VALUES } from '../../../../cmd/kubectl-chain/installation/node/values.ts';
import { hookEntryName, REPLACES_ANNOTATION } from '../../../../src/change/index.ts';
import { cleanUp, newWorld, terminalOf } from '../fake-terminal.ts';

cleanUp();

test('a repair passes a gate that is down only if it may, and announces both changes to the guard', async () => {
  const world = newWorld();
  const webhooks = [{ name: hookEntryName('a'), failurePolicy: 'Fail', matchConditions: [] }];
  const versions = [{ metadata: {}, webhooks }];
  world.kubectl = (args, stdin = '') => {
    if (args.includes('replace')) versions.push(JSON.parse(stdin) as (typeof versions)[number]);
    const gate = { ...versions.at(-1), metadata: { resourceVersion: String(versions.length) } };
    const code = args.includes('scale') && versions.length === 1 ? 1 : 0;
    const stderr = `failed calling webhook "${hookEntryName('a')}"`;
    return { code, stdout: Buffer.from(JSON.stringify({ items: [gate] })), stderr };
  };
  const kube = new KubeApi(terminalOf(world), {});
  const node = { name: 'acme', namespace: 'chain', values: DEFAULT_VALUES };
  const repair = (mayBypass: boolean) =>
    throughGate(terminalOf(world), kube, node, mayBypass, async () => void (await kube.run(['scale'])));
  await expect(repair(false)).rejects.toThrow('failed calling webhook');
  await repair(true);
  const replacing = (resourceVersion: string) => ({
    resourceVersion,
    annotations: { [REPLACES_ANNOTATION]: resourceVersion },
  });
  expect(versions.slice(1)).toMatchObject([
    { metadata: replacing('1'), webhooks: [{ matchConditions: [{ name: 'node-repair' }] }] },
    { metadata: replacing('2'), webhooks },
  ]);
});
