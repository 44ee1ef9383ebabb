/** A company plans a brake, and follows the commands that its refusals print. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { main } from '../../../cmd/kubectl-chain/main.ts';
import { pipedTerminal } from '../../../tools/playground/run-plugin.ts';
import { proposalIn } from '../harness/committee.ts';
import { withCompany } from '../harness/with-playground.ts';

describe('one company', () => {
  const world = withCompany({ company: { onCall: ['bob'] } });

  async function chain(person: string, line: string | readonly string[], isStdoutTerminal = false): Promise<string> {
    const { env, layout } = world.playground;
    let shown = '';
    const write = (text: string): void => void (shown += text);
    const own = { ...env, KUBECTL_CHAIN_KEY: join(layout.chainHome, 'keys', `${person}.pem`) };
    const code = await main({ ...pipedTerminal(own, write, write), isStdoutTerminal }, [
      ...(typeof line === 'string' ? line.split(' ') : line),
      `--context=${person}`,
    ]);
    expect(code, `${person}$ ${String(line)}\n${shown}`).toBe(0);
    return shown;
  }
  const kubectl = async (person: string, line: string): Promise<string> => {
    const { shown } = await world.playground.kubectl(person, ['--namespace=shop', ...line.split(' ')]);
    return shown;
  };
  const commandIn = (text: string, words: string): string =>
    `${new RegExp(`kubectl chain (${words}.*)`).exec(text)?.[1]} --yes`;
  const proposed = (text: string): number => Number(/proposal\/(\d+) proposed/.exec(text)?.[1]);
  const approve = (id: number, state?: 'EXECUTED') => world.committee.approve(id, ['alice', 'bob'], state);

  test(
    'a weekly brake holds until a vote skips its period, and check says how to renew it',
    { timeout: 300_000 },
    async () => {
      await chain('alice', 'status --wait-for=healthy --timeout=120s');
      // It is noon or so in this zone, whenever the test runs.
      const offset = new Date().getUTCHours() - 12;
      const zone = `Etc/GMT${offset < 0 ? '' : '+'}${offset}`;
      const plan = ['propose', 'brake', '-n', 'shop', '--weekly', 'Mon-Sun 06:00 to 18:00', `--time-zone=${zone}`];
      const brake = proposed(await chain('alice', [...plan, '--for=10d', '--reason=daytime', '--yes']));
      await approve(proposalIn(await kubectl('carol', 'create configmap daytime')));
      await approve(brake, 'EXECUTED');
      const refusal = await kubectl('carol', 'create configmap daytime');
      const until = Date.parse(/until (\S+): daytime/.exec(refusal)?.[1] ?? '');
      expect(until - Date.now(), refusal).toBeLessThanOrEqual(6 * 3_600_000);
      await approve(proposed(await chain('carol', commandIn(refusal, 'propose brake --skip'))), 'EXECUTED');
      expect(await kubectl('carol', 'create configmap daytime')).toContain('created');
      expect(await chain('bob', 'status')).toMatch(/recurs every Mon-Sun 06:00 to 18:00 .* it is skipped from/);

      const renewal = commandIn(await chain('alice', 'check'), 'propose brake --extend');
      const successor = proposed(await chain('alice', renewal));
      await approve(successor, 'EXECUTED');
      expect(await chain('alice', 'check')).not.toContain('runs out');
      for (const id of [brake, successor])
        await approve(proposed(await chain('alice', `propose brake --release=${id} --yes`)), 'EXECUTED');
    },
  );

  test('one vote lets a change through a planned brake, and one ends it', { timeout: 300_000 }, async () => {
    const healthy = 'status --wait-for=healthy --timeout=120s';
    await chain('alice', healthy);
    await approve(proposalIn(await kubectl('carol', 'create configmap early')));
    const brake = proposed(await chain('alice', 'propose brake -n shop --for=2d --reason=sale --yes'));
    await approve(brake, 'EXECUTED');
    expect(await chain('bob', healthy)).toContain(`the planned brake/${brake} stops new changes`);
    expect(await chain('bob', 'status', true)).toMatch(/^Brakes +the planned brake.* NOW, until\s+[A-Z]\w\w\s/m);

    // The first was approved before the brake, and the second has no votes yet.
    for (const name of ['early', 'late']) {
      const refusal = await kubectl('carol', `create configmap ${name}`);
      expect(refusal).toMatch(/planned brake\/\d+ has stopped such changes until \S+: sale/);
      const review = await chain('carol', commandIn(refusal, 'propose again'));
      expect(review).toContain(`PASSES the planned brake/${brake}`);
      expect(await chain('bob', `show proposal/${proposed(review)}`)).toContain('PASSES');
      await approve(proposed(review));
      expect(await kubectl('carol', `create configmap ${name}`)).toContain('created');
    }

    const file = join(world.playground.layout.chainHome, 'fix.json');
    writeFileSync(
      file,
      JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'fix', namespace: 'shop' } }),
    );
    expect(await chain('carol', `propose change -f ${file} --dry-run`)).toContain(`--pass-brake ${brake}`);
    const fix = proposed(await chain('carol', `propose change -f ${file} --pass-brake ${brake} --yes`));
    await approve(fix);
    await chain('carol', `apply ${fix} --yes`);

    await chain('bob', 'breakglass open -n shop --incident INC-7 --uses=1 --yes');
    expect(await kubectl('bob', 'create configmap hotfix')).toContain('created');

    await approve(proposalIn(await kubectl('carol', 'create configmap last')));
    const refusal = await kubectl('carol', 'create configmap last');
    await approve(proposed(await chain('carol', commandIn(refusal, 'propose brake'))), 'EXECUTED');
    expect(await kubectl('carol', 'create configmap last')).toContain('created');
    await expect
      .poll(() => chain('alice', 'report -A -o csv'), { timeout: 60_000, interval: 2_000 })
      .toContain('4 governed changes of this report got in during it');
  });

  test('the refusals lead an access and a throwaway Pod through a planned brake', { timeout: 300_000 }, async () => {
    const create = 'create deployment web --image=nginx';
    await approve(proposalIn(await kubectl('carol', create)));
    expect(await kubectl('carol', create)).toContain('created');
    await approve(proposed(await chain('carol', 'propose access -n shop --reason=INC-8 --yes')), 'EXECUTED');
    await approve(proposed(await chain('alice', 'propose brake -n shop --for=2d --reason=sale --yes')), 'EXECUTED');
    for (const [line, done] of [
      ['run client --image=postgres --restart=Never --stdin --attach=false', 'created'],
      ['rollout restart deployment/web', 'restarted'],
      ['scale deployment/web --replicas=3', 'scaled'],
    ] as const) {
      await approve(proposed(await chain('carol', commandIn(await kubectl('carol', line), 'propose again'))));
      expect(await kubectl('carol', line)).toContain(done);
    }
  });
});
