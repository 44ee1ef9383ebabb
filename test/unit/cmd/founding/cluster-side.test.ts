import { basename } from 'node:path';
import { expect, test } from 'vitest';
import { KubeApi } from '../../../../cmd/kubectl-chain/core/cluster/kube-api.ts';
import { createHooks, hostAccess } from '../../../../cmd/kubectl-chain/installation/founding/cluster-side.ts';
import type { KubeObject } from '../../../../cmd/kubectl-chain/installation/node/objects/parts.ts';
import { cleanUp, newWorld, terminalOf } from '../fake-terminal.ts';

cleanUp();

test('a host gets the secret path of its own webhook, and a repetition keeps it', async () => {
  const world = newWorld();
  const secrets = new Map<string, unknown>();
  world.kubectl = (args, stdin = '{"items":[]}') => {
    for (const { kind, metadata, data = { token: btoa('t') } } of (JSON.parse(stdin) as { items: KubeObject[] }).items)
      if (kind === 'Secret') secrets.set(metadata.name, data);
    const data = secrets.get(basename(args.at(-1) ?? ''));
    return { code: 0, stdout: Buffer.from(JSON.stringify({ data })), stderr: '' };
  };
  const kube = new KubeApi(terminalOf(world), {});
  const hooks = ['a', 'b'].map((name) => ({ name, orgs: [] }));
  const pathOf = async (hook: string): Promise<string> => {
    await createHooks(kube, { namespace: 'chain', image: '', isOpenShift: false, hooks, nodes: [] });
    return (await hostAccess(terminalOf(world), kube, { namespace: 'chain', server: '' }, 'alpha', hook)).hookPath;
  };
  const path = await pathOf('a');
  expect(path).toMatch(/^[0-9a-f]{40}$/);
  expect(await pathOf('b')).not.toBe(path);
  expect(await pathOf('a')).toBe(path);
});
