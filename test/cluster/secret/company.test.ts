/** A company with one node replaces its secret. Each test continues where the one before ended. */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { entriesOf } from '../../../src/review/cluster/configurations.ts';
import { isDecidingEntry, singleEntries } from '../../../src/change/index.ts';
import { hookUrl } from '../../../tools/playground/hooks.ts';
import { allFindings, openFindings } from '../harness/findings.ts';
import { createdOn } from '../harness/log-of.ts';
import { asAdmin, createConfigMap, proposalOf } from '../harness/objects.ts';
import { expectInOrder, startWriter, unrecorded, untilHealthy } from '../harness/replicas.ts';
import { withCompany } from '../harness/with-playground.ts';
import {
  asAlice,
  expectAccepted,
  expectRefused,
  GATE,
  installedGate,
  installedSecret,
  LONG,
  problemKinds,
  secretWarnings,
  WAIT,
} from './calls.ts';

const world = withCompany({ staticGuard: true }, ({ playground }) => untilHealthy(playground));
const fileSecret = (): string => world.playground.state.hooks[0]?.pathSecret ?? '';

async function expectGoverned(name: string): Promise<void> {
  expect(proposalOf(await createConfigMap(world.playground, 'bob', 'shop', name))).toBeGreaterThan(0);
}

test(
  'P6: no write fails while the secret is replaced twice, and the old ones stay refused after a restart',
  LONG,
  async () => {
    const { playground } = world;
    expect(await secretWarnings(playground)).toEqual([]);
    const secrets = [await installedSecret(playground)];
    const writer = startWriter(world, 'replace');
    for (let i = 0; i < 2; i += 1) {
      await writer.untilMoreStored();
      const shown = await asAlice(playground, 'install', '--new-secret');
      await expectRefused(playground, 0, secrets[0] ?? '');
      secrets.unshift(await installedSecret(playground));
      expect(shown).not.toContain(fileSecret());
    }
    await writer.untilMoreStored();
    const writes = await writer.stop();
    expect(writes.failures).toEqual([]);
    await expect.poll(() => unrecorded(playground, 'ungoverned', writes.ungoverned), WAIT).toEqual([]);
    await expectInOrder(world, writes);

    await playground.stopNode(0);
    await playground.startNode(0);
    const [current = '', ...former] = secrets;
    for (const secret of [...former, `${fileSecret()}.`, `${fileSecret()}.${'0'.repeat(40)}`])
      await expectRefused(playground, 0, secret);
    await expectAccepted(playground, 0, current);
    expect(await createdOn(playground, 0, 'default')).not.toContain('never-stored');
    expect(await secretWarnings(playground)).toEqual([]);

    const log = readFileSync(join(playground.layout.org('acme').dir, 'node.log'), 'utf8');
    expect(log).toContain('the secret path in the webhook configuration has changed');
    for (const part of current.split('.')) expect(log).not.toContain(part);
  },
);

test(
  'later installations keep the secret, even with the first URL, and the guard lets it be replaced',
  LONG,
  async () => {
    const { playground } = world;
    const secret = await installedSecret(playground);
    await asAlice(playground, 'install');
    await asAlice(playground, 'install', `--hook=a=${hookUrl(playground.state.hooks[0]!)}`, '--guard', '--yes');
    expect(await installedSecret(playground)).toBe(secret);
    await asAlice(playground, 'install', '--new-secret');
    await expectRefused(playground, 0, secret);
    await expectGoverned('guarded');
    expect(await secretWarnings(playground)).toEqual([]);
  },
);

test('an address with a wrong secret is explained, is not shown, and is not installed', LONG, async () => {
  const { playground } = world;
  const before = await installedSecret(playground);
  const pathSecret = 'w'.repeat(40);
  const hook = `--hook=a=${hookUrl({ ...playground.state.hooks[0]!, pathSecret })}`;
  const { stderr } = await playground.chain(null, ['install', hook, '--probe-timeout=1s', '--yes', '--context=alice']);
  expect(stderr).toContain('has not accepted the secret path');
  expect(stderr).not.toContain(pathSecret);
  expect(await installedSecret(playground)).toBe(before);
});

test('a gate that is removed and installed again gets a new secret', LONG, async () => {
  const { playground } = world;
  const secret = await installedSecret(playground);
  await asAlice(playground, 'uninstall', '--yes');
  // The node has lost its roles, and now knows only what it has stored.
  await playground.stopNode(0);
  await playground.startNode(0);
  await expectRefused(playground, 0, fileSecret());

  await asAlice(playground, 'install', '--yes');
  expect(await installedSecret(playground)).not.toBeOneOf([secret, fileSecret()]);
  await expectRefused(playground, 0, fileSecret());
  await expectGoverned('again');
});

test(
  'P4: a saved manifest with one entry and the first secret is a finding, and `install` closes it',
  LONG,
  async () => {
    const { playground } = world;
    const open = async () =>
      (await openFindings(world.committee.reader)).filter(({ kind }) => kind === 'webhook').map(({ detail }) => detail);
    await expect.poll(open, WAIT).toEqual([]);
    const gate = await installedGate(playground);
    const saved = JSON.stringify({ ...gate, webhooks: singleEntries(entriesOf(gate)) });
    await asAdmin(
      playground,
      'PUT',
      GATE,
      JSON.parse(saved.replaceAll(await installedSecret(playground), fileSecret())),
    );
    await expect.poll(() => problemKinds(playground), WAIT).toContain('secret-shown');
    await expectAccepted(playground, 0, fileSecret());
    await expectGoverned('saved');
    await expect
      .poll(async () => (await open()).toSorted(), WAIT)
      .toEqual([
        expect.stringMatching(/a\.gate.* has lost its confirming entry/),
        expect.stringMatching(/record\..* a secret that was replaced/),
      ]);

    await asAlice(playground, 'install', '--no-new-secret');
    expect(entriesOf(await installedGate(playground)).some(isDecidingEntry)).toBe(true);
    expect(await problemKinds(playground)).toContain('secret-known');
    expect(await open()).toHaveLength(2);
    await asAlice(playground, 'install');
    await expect.poll(open, WAIT).toEqual([]);
    await expectRefused(playground, 0, fileSecret());
    expect((await problemKinds(playground)).join()).not.toContain('secret');
  },
);

test('P4: going back to a replaced secret while the node is down is a finding', LONG, async () => {
  const { playground } = world;
  const { webhooks } = await installedGate(playground);
  const count = (await allFindings(world.committee.reader)).length;
  const later = async () =>
    (await allFindings(world.committee.reader)).slice(count).map(({ state, detail }) => `${state} ${detail}`);
  await asAlice(playground, 'install', '--new-secret');
  await playground.stopNode(0);
  await asAdmin(playground, 'PUT', GATE, { ...(await installedGate(playground)), webhooks });
  await playground.startNode(0);
  // The gate and the record webhook each have the secret.
  const forBothEntries = (pattern: RegExp) => [expect.stringMatching(pattern), expect.stringMatching(pattern)];
  await expect.poll(later, WAIT).toEqual(forBothEntries(/^CONFIRMED .* a secret that was replaced/));
  await asAlice(playground, 'install');
  await expect.poll(later, WAIT).toEqual(forBothEntries(/^REPAIRED/));
});

test('a static guard gets the current secret, which then stays until its file is removed', LONG, async () => {
  const { playground } = world;
  const file = join(playground.layout.staticDir, 'kubectl-chain.yaml');
  const secret = await installedSecret(playground);
  const guardState = async () => (await playground.chain(null, ['check', '--context=alice', '--output=json'])).stdout;
  await asAlice(playground, 'install', `--static-guard=${file}`, '--yes');
  await expect.poll(guardState, WAIT).toContain('admission policies go through the gate');

  const refused = await playground.chain(null, ['install', '--new-secret', '--context=alice']);
  expect(refused.stderr).toContain('the file of the static guard contains the secret');
  expect(await installedSecret(playground)).toBe(secret);

  rmSync(file);
  await expect.poll(guardState, WAIT).not.toContain('admission policies go through the gate');
  await asAlice(playground, 'install', '--new-secret', `--static-guard=${file}`, '--yes');
  await expectRefused(playground, 0, secret);
  await expect.poll(guardState, WAIT).toContain('admission policies go through the gate');
});
