/** Two companies with a webhook each, whose gate was installed under rules 10. Each test continues where the one before ended. */
import { readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { entriesOf } from '../../../src/review/cluster/configurations.ts';
import { isDecidingEntry } from '../../../src/change/index.ts';
import { hookUrl } from '../../../tools/playground/hooks.ts';
import { allFindings } from '../harness/findings.ts';
import { createConfigMap } from '../harness/objects.ts';
import { unrecorded } from '../harness/replicas.ts';
import { withPlayground } from '../harness/with-playground.ts';
import {
  asAlice,
  expectAccepted,
  expectRefused,
  installedGate,
  installedSecret,
  LONG,
  problemKinds,
  secretWarnings,
  WAIT,
} from './calls.ts';

const world = withPlayground({ orgs: 2, profile: 'witnessed', secretPaths: true, appVersion: 10, steady: true });
const secrets = (): Promise<string[]> => Promise.all(['a', 'b'].map((hook) => installedSecret(world.playground, hook)));

test('before the vote the gate keeps its single entries, and `status` warns of its secret', LONG, async () => {
  const { playground } = world;
  expect(entriesOf(await installedGate(playground)).some(isDecidingEntry)).toBe(false);
  expect(await createConfigMap(playground, 'alice', 'default', 'before')).toMatchObject({ status: 201 });
  await expect.poll(() => problemKinds(playground), WAIT).toContain('secret-shown');
  const { stderr } = await playground.chain(null, ['install', '--new-secret', '--context=alice']);
  expect(stderr).toContain('CLI_OLD_RULES');
});

test('P6: after the vote for the newest rules, `install` replaces both secrets, and no write fails', LONG, async () => {
  const { playground, committee } = world;
  const before = await secrets();
  const results = new Map<string, string>();
  const writes = new AbortController();
  const writing = (async () => {
    for (let i = 0; !writes.signal.aborted; i += 1) {
      results.set(`write-${i}`, (await createConfigMap(playground, 'alice', 'default', `write-${i}`)).message);
      await sleep(200);
    }
  })();
  try {
    await asAlice(playground, 'propose', 'upgrade', '--yes');
    await playground.chain('alice', ['approve', '1', '--yes', '--context=alice']);
    await playground.chain('bob', ['approve', '1', '--yes', '--context=bob'], { timeoutMs: 180_000 });
    await asAlice(playground, 'install');
  } finally {
    writes.abort();
    await writing;
  }
  expect([...results.values()].filter((message) => message !== '')).toEqual([]);
  expect(await unrecorded(playground, 'ungoverned', [...results.keys()])).toEqual([]);

  expect(entriesOf(await installedGate(playground)).filter(isDecidingEntry)).toHaveLength(2);
  for (const [node, secret] of (await secrets()).entries()) {
    await expectAccepted(playground, node, secret);
    await expectRefused(playground, node, before[node] ?? '');
  }
  expect(await secretWarnings(playground)).toEqual([]);
  expect(await allFindings(committee.reader)).toEqual([]);
});

test('a new CA bundle is announced with the first URLs, and keeps the secrets', LONG, async () => {
  const { playground, committee } = world;
  const before = await secrets();
  const bundle = `${playground.dir}/both.pem`;
  writeFileSync(
    bundle,
    [playground.layout.webhookCaFile, playground.cluster.caFile].map((file) => readFileSync(file, 'utf8')).join(''),
  );
  const hooks = playground.state.hooks.map((hook) => `--hook=${hook.name}=${hookUrl(hook)}`);
  await asAlice(playground, 'propose', 'authority', ...hooks, `--webhook-ca=${bundle}`, '--yes');
  for (const member of ['alice', 'bob'])
    await playground.chain(member, ['approve', '2', '--yes', `--context=${member}`]);
  await committee.until(2, ({ state }) => state === 'EXECUTED');
  await asAlice(playground, 'install', `--webhook-ca=${bundle}`, '--yes');
  await asAlice(playground, 'install');
  expect(await secrets()).toEqual(before);
  expect(await secretWarnings(playground)).toEqual([]);
  expect(await allFindings(committee.reader)).toEqual([]);
});

test('a node without access to the cluster keeps answering, and prevents another replacement', LONG, async () => {
  const { playground } = world;
  const before = await secrets();
  const file = playground.layout.org(playground.state.nodes[1]?.org ?? '').config;
  const config = parse(readFileSync(file, 'utf8')) as { cluster: { name: string } };
  await playground.stopNode(1);
  writeFileSync(file, stringify({ ...config, cluster: { name: config.cluster.name } }));
  await playground.startNode(1);
  await playground.waitUntilHooked();

  const { stderr } = await playground.chain(null, ['install', '--new-secret', '--context=alice']);
  expect(stderr).toContain('has no access to the cluster, so it cannot learn a new secret');
  expect(await secrets()).toEqual(before);
});
