/** One company whose only node is down, or runs on a host. */
import { describe, expect, test } from 'vitest';
import { play, section } from '../../install/pages.ts';
import { allFindings, openFindings } from '../harness/findings.ts';
import { withCompany } from '../harness/with-playground.ts';
import { withHostSite } from './host-site.ts';

const WAIT = { timeout: 90_000, interval: 500 };
const LONG = { timeout: 300_000 };
const HOOK_DOWN = 'failed calling webhook';

describe('the node is down', () => {
  const world = withCompany({ company: { onCall: ['bob', 'carol'], mayRepair: ['bob'], mayFreeze: ['alice'] } });
  const kubectl = async (user: string, line: string): Promise<string> =>
    (await world.playground.kubectl(user, line.split(' '))).shown;
  /** Only commands that sign take a key. */
  const run = (member: string, line: string) =>
    world.playground.chain(/^(propose|keys|breakglass)/.test(line) ? member : null, [
      ...line.split(' '),
      `--context=${member}`,
    ]);
  const chain = async (member: string, line: string): Promise<string> => (await run(member, line)).shown;
  const findings = async () => (await allFindings(world.committee.reader)).map(({ kind, state }) => `${kind} ${state}`);
  const healthy = async () =>
    expect(await chain('alice', 'status --wait-for healthy --timeout 90s')).not.toMatch(/error/);

  /** Returns the proposer's review. */
  async function decide(line: string): Promise<string> {
    const review = await chain('alice', `propose ${line} --yes`);
    const id = /proposal\/(\d+) proposed/.exec(review)?.[1];
    expect(id, review).toBeDefined();
    await world.committee.approve(Number(id), ['alice', 'carol'], 'EXECUTED');
    return review;
  }

  async function whileDown(body: () => Promise<void>): Promise<void> {
    await world.playground.stopNode(0);
    try {
      await body();
    } finally {
      await world.playground.startNode(0);
    }
  }

  async function ratifyAll(): Promise<void> {
    await decide(`ratify ${(await openFindings(world.committee.reader)).map(({ id }) => id).join(' ')}`);
    expect(await openFindings(world.committee.reader)).toEqual([]);
  }

  test('P1: while the node answers, the member who may repair needs votes', LONG, async () => {
    await healthy();
    const refusal = await kubectl('bob', 'create configmap voted -n shop');
    expect(refusal).toContain('GOVERNANCE_VOTES_REQUIRED');
    await world.committee.approve(1, ['alice', 'carol']);
    expect(await kubectl('bob', 'create configmap voted -n shop')).toContain('created');
    expect(await chain('bob', 'breakglass tickets configmap -n shop --yes')).toContain('--may-repair MEMBER');
    await world.committee.until(1, ({ changes }) => changes[0]?.state === 'EXECUTED');
  });

  test('P6: only he repairs, status names the cause, and colleagues ratify', LONG, async () => {
    await whileDown(async () => {
      expect(await kubectl('carol', 'create configmap fix -n shop')).toContain(HOOK_DOWN);
      expect(await kubectl('alice', 'create configmap fix -n shop')).toContain(HOOK_DOWN);
      expect(await kubectl('bob', 'create serviceaccount fix -n shop')).toContain(HOOK_DOWN);
      expect(await kubectl('bob', 'create configmap fix -n shop')).toContain('created');
      expect(await kubectl('bob', 'create deployment web --image=nginx -n shop')).toContain('created');
      expect(await kubectl('bob', 'scale deployment web --replicas=2 -n shop')).toContain('scaled');
      expect(await kubectl('bob', 'delete configmap voted -n shop')).toContain('deleted');

      expect(await chain('bob', 'status')).toMatch(/cause: +statefulset chain\/acme does not exist/);
      const labels = '--labels=app.kubernetes.io/name=kubectl-chain,app.kubernetes.io/instance=acme';
      await kubectl('alice', `run acme-0 -n chain --image=none ${labels}`);
      const conditions = [{ type: 'PodScheduled', status: 'False', message: '1 node(s) were unschedulable.' }];
      const patch = ['--subresource=status', '--type=merge', `--patch=${JSON.stringify({ status: { conditions } })}`];
      await world.playground.kubectl('alice', ['patch', 'pod/acme-0', '--namespace=chain', ...patch]);
      const forBob = await chain('bob', 'status');
      expect(forBob).toMatch(
        /pod chain\/acme-0 is Pending.*\n +remedy: after a drain: ask a cluster-admin to run kubectl uncordon/,
      );
      expect(forBob).not.toMatch(/ticket/);
      expect(await chain('alice', 'status')).toContain('bob can change governed objects now');
    });
    const found = async () => (await openFindings(world.committee.reader)).flatMap(({ objects }) => objects);
    await expect
      .poll(async () => new Set((await found()).map(({ name }) => name)), WAIT)
      .toEqual(new Set(['fix', 'voted', 'web']));
    // The observer reports what it finds at once, and names a version only when it has compared everything.
    const versions = async () =>
      (await openFindings(world.committee.reader)).map(({ reports }) => reports[0]?.throughVersion);
    await expect.poll(versions, WAIT).toEqual([expect.stringMatching(/^\d+$/)]);
    await ratifyAll();
    await healthy();
  });

  test('P1: a vote or a frozen key ends it, and check fails until install', LONG, async () => {
    expect(await decide('cluster --may-repair carol')).toMatch(/carol can change governed objects .* time out/);
    await expect.poll(() => chain('bob', 'status'), WAIT).toContain('does not yet let carol repair');
    expect(await chain('alice', 'install')).toContain('The gate is installed and up to date');
    await healthy();
    await decide('cluster --revoke-repair carol');
    await expect.poll(() => chain('alice', 'status'), WAIT).toContain('does not fail closed yet for user carol:');
    expect(await chain('bob', 'keys freeze bob --yes')).toContain('frozen');
    expect(await chain('alice', 'status')).toContain('does not fail closed yet for user bob, user carol:');
    expect(await run('alice', 'check zone')).toMatchObject({ code: 1 });
    const repairers = async (member: string) =>
      (await chain(member, 'who-can shop')).match(/^User \w+(?= +still repair .* kubectl chain install$)/gm);
    // Bob cannot read the gate.
    for (const member of ['alice', 'bob']) expect(await repairers(member)).toEqual(['User bob', 'User carol']);
    await chain('alice', 'install');
    expect(await repairers('alice')).toBeNull();
    await healthy();
    expect(await run('alice', 'check zone')).toMatchObject({ code: 0 });
    await whileDown(async () => {
      for (const user of ['bob', 'carol'])
        expect(await kubectl(user, 'create configmap late -n shop')).toContain(HOOK_DOWN);
    });
  });

  test(
    'P4: a gate that was removed meanwhile is a finding; restarts and updates of the gate were none',
    LONG,
    async () => {
      await healthy();
      expect(await findings()).toEqual(['unattributed RATIFIED']);
      let period = '';
      await whileDown(async () => {
        const since = new Date().toISOString();
        expect(await chain('alice', 'uninstall --yes')).toContain('deleted');
        period = `--since ${since} --until ${new Date().toISOString()}`;
      });
      expect(await chain('alice', 'install --yes')).toContain(
        'The gate is installed, so governed changes now need votes',
      );
      await expect.poll(findings, WAIT).toContain('unasked CONFIRMED');
      expect(await chain('carol', `report -A ${period} -o jsonl`)).toContain(
        'the gate was removed and installed again',
      );
      await expect.poll(async () => (await openFindings(world.committee.reader)).length, WAIT).toBe(1);
      await ratifyAll();
    },
  );

  test('P4: the removal of the confirming entry alone is a finding, and install repairs it', LONG, async () => {
    const removal = [
      { op: 'test', path: '/webhooks/1/name', value: 'a.confirm.gate.kubectl-chain.dev' },
      { op: 'remove', path: '/webhooks/1' },
    ];
    const patch = `patch validatingwebhookconfiguration/kubectl-chain --type=json --patch=${JSON.stringify(removal)}`;
    expect(await kubectl('alice', patch)).toContain('patched');
    const open = async () => (await openFindings(world.committee.reader)).map(({ kind }) => kind);
    await expect.poll(open, WAIT).toEqual(['webhook']);
    expect(await chain('alice', 'check webhook a')).toContain('a.confirm.gate.kubectl-chain.dev is missing');
    expect(await chain('alice', 'install')).toContain('The gate is installed and up to date');
    await expect.poll(open, WAIT).toEqual([]);
  });
});

describe('docs/install/hosts.md', () => {
  const site = withHostSite();
  test.each(['Set it up', 'What a cluster-admin cannot remove'])('P3: %s', LONG, (title) =>
    expect(play(site, section('hosts', title))).resolves.toBeUndefined(),
  );
});
