/** What people read of a company with four replicas. Each test continues where the one before ended. */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { prepareNode, requestOf } from '../../../cmd/kubectl-chain/installation/founding/prepare.ts';
import { mergePatch } from '../../../cmd/kubectl-chain/installation/node/merge.ts';
import { main } from '../../../cmd/kubectl-chain/main.ts';
import { pipedTerminal } from '../../../tools/playground/run-plugin.ts';
import { verifier } from '../../vectors/go/verifier.ts';
import { createConfigMap, proposalOf } from '../harness/objects.ts';
import { withCompany } from '../harness/with-playground.ts';

const WAIT = { timeout: 90_000, interval: 500 };
const LONG = { timeout: 360_000 };
const world = withCompany({ replicas: 4 });

/** As Alice, with a terminal as standard output. Lines that were wrapped are joined. */
async function run(command: string, isStdoutTerminal = true): Promise<{ code: number; shown: string }> {
  const { env, dir } = world.playground;
  let shown = '';
  const show = (text: string): void => void (shown += text);
  const terminal = { ...pipedTerminal({ ...env, HOME: dir }, show, show), isStdoutTerminal };
  const code = await main(terminal, [...command.split(' '), '--context=alice']);
  return { code, shown: shown.replaceAll(/\s+/g, ' ') };
}

const shownBy = async (command: string): Promise<string> => (await run(command)).shown;

test('the replicas appear as one node, and as no further witness', LONG, async () => {
  const { playground, committee } = world;
  expect(await run('status --wait-for=healthy --timeout=3m')).toMatchObject({
    code: 0,
    shown: expect.stringMatching(/^production governs shop.* Node 4 of 4 replicas ready; running/),
  });
  await committee.approve(proposalOf(await createConfigMap(playground, 'alice', 'shop', 'one')), ['alice', 'bob']);
  expect(await createConfigMap(playground, 'alice', 'shop', 'one')).toMatchObject({ status: 201 });
  for (const command of ['status', 'check', 'who-can shop', 'version', 'audit -n shop -o wide', 'report -A'])
    expect.soft(await shownBy(command), command).not.toMatch(/replica-\d|dishonest|committee|organisations/);
  expect(await shownBy('validators')).toMatch(
    /acme-replica-3 acme .* no votes, and do not verify the log independently/,
  );
  expect(await shownBy('report -A -o html')).toMatch(
    /at least two members .* whoever controls one of them controls all/,
  );
});

test('what replicas exclude is refused before anybody signs, with the way to it', LONG, async () => {
  const home = join(world.playground.dir, 'beta');
  const [request, passphraseFile] = [`${home}.request.json`, `${home}.passphrase`];
  writeFileSync(passphraseFile, 'correct horse');
  const ignore = (): void => undefined;
  const options = { me: 'eve', address: '127.0.0.1:7100', dir: join(home, 'node'), votesRequired: '1', passphraseFile };
  writeFileSync(request, requestOf(await prepareNode(pipedTerminal({ HOME: home }, ignore, ignore), 'beta', options)));
  for (const command of [
    `invite ${request}`,
    'propose engine cometbft',
    'propose store',
    'propose validator --remove acme-replica-1',
  ])
    expect.soft(await shownBy(`${command} --yes --key=alice`)).toMatch(/^error: .* kubectl chain node scale 1/);
  expect(await shownBy('breakglass tickets configmap -n shop --yes --key=alice')).toMatch(
    /^error: .*replicas.*--may-repair/,
  );
});

test('their evidence verifies offline, and with the independent verifier', LONG, async () => {
  const out = (name: string): string => join(world.playground.dir, name);
  const { genesisHash } = JSON.parse((await run('status -o json')).shown) as { genesisHash: string };
  const { shown: index } = await run('audit configmap/one -n shop -o jsonpath={.items[0].index}');
  expect(await run(`export ${index.trim()} --approvals --key=alice --out ${out('one')}`)).toMatchObject({ code: 0 });
  expect(await run(`export --since 1h --out ${out('period')}`)).toMatchObject({ code: 0 });
  for (const bundle of [out('one'), out('period')]) {
    expect(await shownBy(`verify --bundle ${bundle} --offline`)).toContain('MATCH');
    expect(JSON.parse(execFileSync(verifier(), [genesisHash, bundle]).toString())).toMatchObject({ outcome: 'MATCH' });
  }
});

test('check exits with 1 while nobody has decided about an upload in clear text', LONG, async () => {
  const kubectl = (...args: string[]) =>
    world.playground.kubectl('alice', [...args, 'configmap/acme', '--namespace=chain']);
  const { stdout: before } = await kubectl('get', '--output=jsonpath={.data.values\\.json}');
  const store = (text: string) => kubectl('patch', `--patch=${JSON.stringify({ data: { 'values.json': text } })}`);
  const checkWith = async (upload: object) => {
    await store(JSON.stringify(mergePatch(JSON.parse(before), { backup: { upload } })));
    return run('check');
  };
  await expect.poll(() => checkWith({ to: ':s3:bucket', clearText: true }), WAIT).toMatchObject({ code: 0 });
  expect(await checkWith({ to: ':s3:bucket', clearText: null })).toMatchObject({
    code: 1,
    shown: expect.stringMatching(/uploaded unencrypted.*backup.recipients.*backup.upload.clearText=true/),
  });
  await store(before);
});

test('with one replica down, status names it, and the other commands work', LONG, async () => {
  await world.playground.kill(0);
  for (const command of ['check', 'audit -A', 'verify configmap/one -n shop --key=alice'])
    expect.soft(await shownBy(command), command).not.toMatch(/cannot confirm|cannot reach|invalid answer/);
  await expect.poll(() => shownBy('status'), WAIT).toMatch(/governs shop.*replica 0 is down.*3 of 4 replicas ready/);
  expect((await run('status', false)).shown).toMatch(/degraded .* 3\/4/);
});

test('with two down, status says that there is no quorum, and what is refused', LONG, async () => {
  await world.playground.kill(2);
  await expect
    .poll(() => shownBy('status'), WAIT)
    .toMatch(/is DOWN.*no quorum: only 2 of 4.*replica 0 is down.*replica 2 is down.*Governed changes are refused/);
});
