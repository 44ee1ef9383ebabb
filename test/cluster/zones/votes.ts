import { expect, test } from 'vitest';
import { allFindings, openFindings } from '../harness/findings.ts';
import { asAdmin, call, createConfigMap, createNamespace } from '../harness/objects.ts';
import { governing, world } from './shared-playground.ts';

const GATE = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/kubectl-chain';
const slow = { timeout: 300_000 };
const eventually = { timeout: 90_000, interval: 250 };

const entries = async () =>
  (await asAdmin(world.playground, 'GET', GATE))['webhooks'] as readonly { readonly name: string }[];
const plugin = (...args: readonly string[]) =>
  world.playground.chain(args[0] === 'propose' ? 'alice' : null, [...args, '--context=alice']);
const findingCount = async (): Promise<number> => (await allFindings(world.committee.reader)).length;

async function install(): Promise<void> {
  expect(await plugin('install')).toMatchObject({ code: 0 });
  expect(await plugin('status', '--wait-for=healthy', '--timeout=90s')).toMatchObject({ code: 0 });
}

async function whileDown(act: () => Promise<void>): Promise<void> {
  const { playground } = world;
  await Promise.all(playground.state.nodes.map((_, i) => playground.kill(i)));
  try {
    await act();
  } finally {
    await Promise.all(playground.state.nodes.map((_, i) => playground.startNode(i)));
  }
  expect(await plugin('status', '--wait-for=healthy', '--timeout=90s')).toMatchObject({ code: 0 });
}

test(
  'P1 a new policy applies at once, is reported as incomplete until its zone is installed, and raises no alarm about writes of an earlier gap',
  slow,
  async () => {
    const { playground, committee } = world;
    const before = await findingCount();
    await createNamespace(playground, 'bank');
    await whileDown(async () => {
      await asAdmin(playground, 'POST', '/api/v1/namespaces/bank/configmaps', { metadata: { name: 'unrecorded' } });
      expect((await call(playground, 'alice', '/api/v1/namespaces/shop', { method: 'DELETE' })).message).toContain(
        'failed calling webhook',
      );
    });
    await committee.enforce('bank', governing('bank'));
    expect((await createConfigMap(playground, 'alice', 'bank', 'c')).message).toContain('denied the request');
    for (const command of ['status', 'check'])
      expect((await plugin(command)).stderr).toContain('does not fail closed yet for policy bank');
    await install();
    expect(await plugin('check', 'zone')).toMatchObject({ code: 0 });
    // After their restart, the observers compare the unrecorded object again.
    await whileDown(async () =>
      expect((await createConfigMap(playground, 'alice', 'bank', 'c')).message).toContain('failed calling webhook'),
    );
    expect(await findingCount()).toBe(before);
  },
);

test('P4 a zone that is narrower than the confirmed one is a finding, until install repairs it', slow, async () => {
  const body = JSON.parse(JSON.stringify({ webhooks: await entries() }).replaceAll('bank|', '')) as object;
  await call(world.playground, 'admin', GATE, { method: 'PATCH', contentType: 'application/merge-patch+json', body });
  const narrowed = {
    kind: 'webhook',
    state: 'CONFIRMED',
    detail: expect.stringContaining('no longer fails closed') as string,
  };
  await expect.poll(() => openFindings(world.committee.reader), eventually).toMatchObject([narrowed, narrowed]);
  await install();
  await expect.poll(() => openFindings(world.committee.reader), eventually).toEqual([]);
});

test.each([
  ['all', 0],
  ['governed', 2],
])('a vote and install move the gate to failClosed: %s, without a finding', slow, async (mode, openEntries) => {
  const before = await findingCount();
  const { stdout } = await plugin('propose', 'cluster', `--fail-closed=${mode}`, '--yes', '-o=jsonpath={.proposal}');
  await world.committee.approve(Number(stdout), ['alice', 'bob', 'carol'], 'EXECUTED');
  await install();
  expect((await entries()).filter(({ name }) => name.includes('.open.'))).toHaveLength(openEntries);
  expect(await findingCount()).toBe(before);
});
