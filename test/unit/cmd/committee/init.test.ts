import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { cleanUp, newWorld } from '../fake-terminal.ts';

cleanUp();

test('init writes a plan and the values of each node, which agree on the hooks, and overwrites nothing', async () => {
  const world = newWorld();
  const read = (name: string): unknown => parse(readFileSync(join(world.home, name), 'utf8'));
  const orgs = ['dev', 'ops', 'security', 'audit', 'legal', 'risk', 'board'];
  expect(await world.run('init', ...orgs, '--dir', world.home)).toMatchObject({ code: 0 });
  const { clusters } = read('plan.yaml') as { clusters: { hooks: { name: string; orgs: string[] }[] }[] };
  const hooks = clusters[0]?.hooks ?? [];
  // Two of seven may be dishonest, so one of three groups is honest.
  expect(hooks.map(({ orgs: group }) => group)).toEqual([
    ['dev', 'ops'],
    ['security', 'audit'],
    ['legal', 'risk', 'board'],
  ]);
  for (const { name, orgs: group } of hooks)
    for (const org of group) expect(read(`${org}.values.yaml`)).toEqual({ org, cluster: { name: 'main', hook: name } });

  writeFileSync(join(world.home, 'ops.values.yaml'), 'mine');
  const again = await world.run('init', 'one', 'ops', '--dir', world.home);
  expect(again).toMatchObject({ code: 1, err: expect.stringContaining('plan.yaml: the file already exists') });
  expect(await world.run('init', 'a', 'a', '--dir', join(world.home, 'new'))).toMatchObject({ code: 1 });
});

test.each([
  [[], { failClosed: 'governed', chainNamespace: 'chain' }],
  [['--fail-closed=all', '--chain-namespace=no'], { failClosed: 'all', chainNamespace: 'no' }],
])('with %j, the plan has %j', async (flags, cluster) => {
  const world = newWorld();
  const { err } = await world.run('init', 'dev', 'ops', '--dir', world.home, ...flags);
  expect(err).toContain(`failClosed: ${cluster.failClosed}`);
  expect(parse(readFileSync(join(world.home, 'plan.yaml'), 'utf8'))).toMatchObject({ clusters: [cluster] });
});

test('the printed command creates the default key', async () => {
  const world = newWorld();
  const { err } = await world.run('init', 'dev', 'ops', '--dir', world.home);
  const printed = /kubectl chain (keys generate .*)/.exec(err)?.[1] ?? '';
  const passphrase = join(world.home, 'passphrase');
  writeFileSync(passphrase, 'correct horse');
  const generated = await world.run(...printed.replace('NAME', 'dana').split(' '), '--passphrase-file', passphrase);
  expect(generated.code).toBe(0);
  expect((await world.run('keys', 'list')).out).toMatch(/^dana +dev +file .* true$/m);
});
