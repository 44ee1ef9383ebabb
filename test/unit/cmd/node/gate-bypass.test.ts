import { expect, test } from 'vitest';
import { KubeApi } from '../../../../cmd/kubectl-chain/core/cluster/kube-api.ts';
import { throughGate } from '../../../../cmd/kubectl-chain/installation/node/gate-bypass.ts';
import { DEFAULT_VALUES } from '../../../../cmd/kubectl-chain/installation/node/values.ts';
import { confirmedEntries, hookEntryName, REPLACES_ANNOTATION } from '../../../../src/change/index.ts';
import { unconfirmedAnswer } from '../../../../webhook/messages.ts';
import { cleanUp, newWorld, terminalOf } from '../fake-terminal.ts';

cleanUp();

const single = { name: hookEntryName('a'), failurePolicy: 'Fail', matchConditions: [] };
const pair = confirmedEntries({ ...single, clientConfig: { url: `https://a.example/admit/${'s'.repeat(22)}` } });
const denied = `admission webhook "${pair[1]?.name}" denied the request: ${unconfirmedAnswer().refusal?.message}`;

test.each([
  ['one entry', [single], `failed calling webhook "${single.name}"`],
  ['a deciding and a confirming entry', pair, `failed calling webhook "${pair[1]?.name}"`],
  ['a deciding entry that gets no answer', pair, denied],
])(
  'a repair passes a gate that is down only if it may, and announces both changes to the guard: %s',
  async (_what, webhooks, stderr) => {
    const world = newWorld();
    const versions = [{ metadata: {}, webhooks }];
    world.kubectl = (args, stdin = '') => {
      if (args.includes('replace')) versions.push(JSON.parse(stdin) as (typeof versions)[number]);
      const gate = { ...versions.at(-1), metadata: { resourceVersion: String(versions.length) } };
      const code = args.includes('scale') && versions.length === 1 ? 1 : 0;
      return { code, stdout: Buffer.from(JSON.stringify({ items: [gate] })), stderr };
    };
    const kube = new KubeApi(terminalOf(world), {});
    const node = { name: 'acme', namespace: 'chain', values: DEFAULT_VALUES };
    const repair = (mayBypass: boolean) =>
      throughGate(terminalOf(world), kube, node, mayBypass, async () => {
        await kube.run(['scale']);
      });
    await expect(repair(false)).rejects.toThrow(stderr.slice(0, 20));
    await repair(true);
    const replacing = (resourceVersion: string) => ({
      resourceVersion,
      annotations: { [REPLACES_ANNOTATION]: resourceVersion },
    });
    expect(versions.slice(1)).toMatchObject([
      { metadata: replacing('1'), webhooks: webhooks.map(() => ({ matchConditions: [{ name: 'node-repair' }] })) },
      { metadata: replacing('2'), webhooks },
    ]);
  },
);
