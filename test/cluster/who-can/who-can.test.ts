/** The answer of `who-can`, compared with what the API server lets each subject do. The last test removes the gate. */
import { gunzipSync, gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { LAST_APPLIED_PATH } from '../../../src/change/index.ts';
import { userOf, type Subject } from '../../../src/review/cluster/rbac.ts';
import { CONFIGURATION_TYPE, DEFAULT_GATE_NAME } from '../../../src/review/cluster/configurations.ts';
import type { Answer } from '../../../src/review/who-can/search.ts';
import { WAYS } from '../../../src/review/who-can/ways.ts';
import { ensureBinaries } from '../../../tools/control-plane/build.ts';
import type { Playground } from '../../../tools/playground/playground.ts';
import { HAS_CONSTRAINED_IMPERSONATION, MUTATING_POLICY_ARGS } from '../harness/newest-features.ts';
import { manifest, Pipeline, TIMEOUT_MS } from '../harness/pipeline.ts';
import { withCompany } from '../harness/with-playground.ts';
import { configMap, writeChart } from '../helm/chart.ts';
import { Actor, Refusal } from './actor.ts';
import { CASES, NEAR_MISSES } from './cases.ts';
import { IMPERSONATORS, writesUnderAnotherName } from './impersonators.ts';
import { createObjects, enrol, loosenPolicy, requestToken, SHOP } from './site.ts';

const HOLDERS = Object.entries(CASES).flatMap(([way, { holders, ...rest }]) =>
  Object.keys(holders).map((subject) => ({ way, subject, ...rest })),
);
const LONG = { timeout: TIMEOUT_MS };
const OBSERVER = 'ServiceAccount chain:acme';
const IN_EVERY_PLAYGROUND = ['Group system:masters', 'User alice'];

const actors = new Map<Subject, Actor>();
let answer: { readonly items: readonly Answer[]; readonly unread: readonly string[] };

async function beforeInstall(playground: Playground): Promise<void> {
  await createObjects(playground);
  for (const holders of [NEAR_MISSES, ...Object.values(CASES).map((one) => one.holders)])
    for (const [subject, rights] of Object.entries(holders))
      actors.set(subject, await enrol(playground, subject, rights));
  await Promise.all(IMPERSONATORS.map(({ subject, rights }) => enrol(playground, subject, rights)));
}

const world = withCompany(
  {
    company: { onCall: ['bob'] },
    cluster: { components: ['controller-manager'], extraApiServerArgs: MUTATING_POLICY_ARGS },
    steady: true,
    beforeInstall,
  },
  async (started) => {
    const { playground } = started;
    actors.set(OBSERVER, await requestToken(playground, Actor.ofUser(playground, 'User admin'), userOf(OBSERVER)!));
    await loosenPolicy(started);
    // `check` fails while the observer is starting.
    const status = await plugin('alice', 'status', '--wait-for=healthy', '--timeout=90s');
    if (status.code !== 0) throw new Error(status.stdout + status.stderr);
    const { code, stdout, stderr } = await plugin('alice', 'who-can', 'shop', '--output=json');
    if (code !== 0) throw new Error(stderr);
    answer = JSON.parse(stdout) as typeof answer;
  },
);

const plugin = (user: string, ...args: readonly string[]) =>
  world.playground.chain(null, [...args, `--context=${user}`]);
const rowOf = (subject: Subject) => answer.items.find((row) => row.subject === subject);

test('who-can lists those who have a way, and nobody else', () => {
  const holders = [...HOLDERS, ...IMPERSONATORS.filter(({ mayWrite }) => mayWrite)];
  const expected = [...IN_EVERY_PLAYGROUND, ...holders.map(({ subject }) => subject)];
  expect(answer.items.map(({ subject }) => subject).sort()).toEqual(expected.sort());
  expect(answer.unread).toEqual([]);
});

test('check names the same subjects, with the same ways', async () => {
  const { stderr } = await plugin('alice', 'check');
  const named = [...stderr.matchAll(/^note: who can: {3}(.+?): (.+)$/gm)].flatMap(([, title, subjects = '']) =>
    subjects.split(', ').map((subject) => [subject, title]),
  );
  expect(named, stderr).toEqual(answer.items.map(({ subject, way }) => [subject, WAYS[way].title]));
});

test('check, who-can and the API server agree on who can write under another name', async () => {
  const { stdout } = await plugin('alice', 'check', 'impersonation', '--output=json');
  const { found } = JSON.parse(stdout) as { found: string };
  const verdicts = IMPERSONATORS.map(async ({ name, subject }) => ({
    name,
    server: await writesUnderAnotherName(world.playground, name),
    whoCan: rowOf(subject)?.way === 'impersonation',
    check: found.split(/[,;:] /).includes(`ServiceAccount ops/${name}`),
  }));
  expect(await Promise.all(verdicts)).toEqual(
    IMPERSONATORS.map(({ name, mayWrite }) => ({
      name,
      server: mayWrite && (HAS_CONSTRAINED_IMPERSONATION || name === 'plain-verb'),
      whoCan: mayWrite,
      check: mayWrite,
    })),
  );
});

test.for(['who-can shop', 'check'])(
  '%s gives a member who cannot read RBAC a partial answer, and says so',
  async (command) => {
    const { code, stdout, stderr } = await plugin('carol', ...command.split(' '));
    expect(code, stderr).toBe(0);
    expect(stderr).toMatch(/this list may be incomplete, because you cannot list clusterroles, clusterrolebindings/);
    for (const known of ['Group system:masters', 'ServiceAccount ops:rotator', 'User bob'])
      expect(stdout + stderr).toContain(known);
  },
);

test.for([...Object.keys(NEAR_MISSES), OBSERVER])('%s is not listed, and is refused on every way', async (subject) => {
  expect(rowOf(subject)).toBeUndefined();
  for (const [way, { take }] of Object.entries(CASES))
    await expect(take(actors.get(subject)!, world), way).rejects.toThrow(Refusal);
});

test('whoever released with Helm is listed, and cannot lead the next release to the gate', LONG, async () => {
  const programs = await ensureBinaries(['helm']);
  const [carol, alice] = [new Pipeline(world, 'carol', programs), new Pipeline(world, 'alice', programs)];
  const release = 'kubectl chain propose change --apply --yes --helm -- upgrade --install tea ./chart -n shop';
  writeChart(carol, configMap('settings', '1'));
  const { id } = await carol.oneRound(release);
  await world.committee.until(id, ({ executed }) => executed > 0);
  const { stdout } = await plugin('alice', 'who-can', 'shop');
  for (const row of [`influence Helm's next command, as the deployer of`, 'roll back'])
    expect(stdout).toMatch(new RegExp(`^User carol +${row} proposal/${id} `, 'm'));

  const addGate = async (): Promise<void> => {
    const [editor, path] = [actors.get('User carol')!, `${SHOP}/secrets/sh.helm.release.v1.tea.v1`];
    const { data } = await editor.send<{ data: { release: string } }>('GET', path);
    const stored = JSON.parse(gunzipSync(Buffer.from(atob(data.release), 'base64')).toString()) as { manifest: string };
    stored.manifest += `\n---\n${JSON.stringify({ ...CONFIGURATION_TYPE, metadata: { name: DEFAULT_GATE_NAME } })}`;
    await editor.patch(path, { stringData: { release: gzipSync(JSON.stringify(stored)).toString('base64') } });
  };
  writeChart(alice, configMap('settings', '2'));
  const { shown } = await alice.oneRound(`! ${release}`, addGate);
  expect(shown).toMatch(/ValidatingWebhookConfiguration kubectl-chain, .*CLI_HELM_REVISION/s);
  await alice.passes(`kubectl get validatingwebhookconfiguration ${DEFAULT_GATE_NAME}`);
});

test('an editor who is not listed cannot spoil an approved kubectl apply', LONG, async () => {
  const carol = new Pipeline(world, 'carol');
  const apply = async (data: object, meanwhile?: () => Promise<void>) => {
    carol.write('menu.yaml', manifest('v1', 'ConfigMap', { name: 'menu', namespace: 'shop' }, { data }));
    const { id } = await carol.oneRound('kubectl chain propose change --apply --yes -f menu.yaml', meanwhile);
    await world.committee.until(id, ({ executed }) => executed > 0);
  };
  const annotate = (value: string) =>
    actors.get('User mallory')!.patch(`${SHOP}/configmaps/menu`, {
      metadata: { annotations: { 'kubectl.kubernetes.io/last-applied-configuration': value } },
    });
  await apply({ tea: '1', coffee: '2' });
  await expect(annotate('{')).rejects.toThrow('WEBHOOK_LAST_APPLIED_MALFORMED');
  await expect(annotate('{}')).rejects.toThrow('WEBHOOK_LAST_APPLIED_ALONE');
  await apply({ tea: '1' });
  await carol.passes('kubectl apply -f menu.yaml');
  // An empty map changes only the annotation.
  carol.write(
    'menu.yaml',
    manifest('v1', 'ConfigMap', { name: 'menu', namespace: 'shop' }, { data: { tea: '1' }, binaryData: {} }),
  );
  expect(await carol.passes('kubectl chain propose change --apply --yes -f menu.yaml')).toContain(
    'only a deployer may update',
  );
  await world.playground.kubectl('alice', [
    'annotate',
    '-n',
    'shop',
    'configmap/menu',
    'kubectl.kubernetes.io/last-applied-configuration-',
  ]);
  const recordsOfDeployer = async () => JSON.stringify((await world.committee.records({ actor: 'alice' })).records);
  await expect.poll(recordsOfDeployer, { timeout: 30_000 }).toContain(LAST_APPLIED_PATH);
});

for (const { subject, way, end, take } of HOLDERS)
  test(`${subject} is listed with the way ${way}, and takes it until ${end}`, async () => {
    expect(rowOf(subject)).toMatchObject({ way });
    await take(actors.get(subject)!, world);
  });
