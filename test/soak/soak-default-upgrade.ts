import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import { APP_VERSION_NEWEST } from '../../src/ledger/index.ts';
import { SINCE_VERSION } from '../../src/types/rules.ts';
import { version } from '../../src/version.ts';
import { prepareCompany } from '../install/default/site.ts';
import { buildRelease } from '../install/earlier-release.ts';
import { Machine } from '../install/machine/machine.ts';
import type { People } from '../install/people.ts';
import { compiledPrograms } from '../install/programs.ts';

const RELEASES = [
  { commit: 'a943ee48', version: '0.5.0', rules: 10 },
  { commit: '885e109d', version: '0.4.0', rules: 9 },
  { commit: 'f18d2348', version: '0.3.0', rules: 8 },
];
const MEMBERS = ['alice', 'bob', 'carol'];

/** P9: the README's installation of an earlier release is upgraded by docs/operate/upgrade.md, on a real node, with an applied Helm release, and while a proposal waits for its second vote. */
export async function soak(): Promise<Readonly<Record<string, number>>> {
  const figures: Record<string, number> = {};
  for (const release of RELEASES) figures[`upgradeMs from ${release.version}`] = await upgradeFrom(release);
  return figures;
}

async function upgradeFrom(release: (typeof RELEASES)[number]): Promise<number> {
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-default-upgrade-'));
  const { bin, image } = await compiledPrograms(dir);
  const machine = await Machine.start(dir, [image, await buildRelease(release, join(dir, 'release'), bin)], [bin]);
  try {
    const { people } = await prepareCompany(machine, dir);
    const open = await installAndPropose(people);
    const hasHelm = release.rules >= SINCE_VERSION.addOns;
    if (hasHelm) await installChart(people);
    const startedMs = performance.now();
    await upgradeNode(people);
    if (release.rules < APP_VERSION_NEWEST) await upgradeRules(people);
    await finish(people, open);
    if (hasHelm) await continueChart(people);
    if (release.rules < SINCE_VERSION.addOns) await updatePolicy(people);
    await expectOnlyDeployers(people);
    await expectNothingLeft(people);
    return Math.round(performance.now() - startedMs);
  } finally {
    await machine.kill();
    rmSync(dir, { recursive: true, force: true });
  }
}

const proposalIn = (screen: string): string => /proposal\/(\d+)/.exec(screen)?.[1] ?? '';

/** Returns the proposal, which Alice has signed. */
async function installAndPropose(people: People): Promise<string> {
  for (const who of ['bob', 'carol']) await people.must(who, `old-plugin keys generate ${who} --org acme`);
  const users = MEMBERS.map((who) => `${who}=${who}@acme.example`).join(' ');
  const colleagues = '--member bob.descriptor.json carol.descriptor.json';
  await people.must('alice', `old-plugin init acme --me alice --govern shop ${colleagues} --kube-user ${users} --yes`);
  for (const who of ['bob', 'carol']) await people.must(who, 'old-plugin join production.invitation.json --yes');
  await people.must('alice', 'kubectl create configmap menu -n shop --dry-run=client -o yaml > menu.yaml');
  const id = proposalIn(await people.must('alice', 'old-plugin propose change -f menu.yaml --yes -o name 2>/dev/null'));
  await people.must('alice', `old-plugin vote ${id} --approve --yes`);
  return id;
}

async function releaseChart(people: People, plugin: string, price: number): Promise<void> {
  const helm = `upgrade --install cart ./cart -n shop --set price=${price}`;
  const id = proposalIn(
    await people.must('alice', `${plugin} propose change --yes -o name --helm -- ${helm} 2>/dev/null`),
  );
  for (const who of ['alice', 'bob']) await people.must(who, `${plugin} approve ${id} --yes`);
  await people.must(
    'alice',
    `${plugin} wait ${id} --for=approved && helm ${helm} && ${plugin} wait ${id} --for=executed`,
  );
}

async function installChart(people: People): Promise<void> {
  const files = {
    'Chart.yaml': '{apiVersion: v2, name: cart, version: 1.0.0}',
    'templates/cart.yaml':
      'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: cart}\ndata: {price: "{{ .Values.price }}"}',
  };
  for (const [name, text] of Object.entries(files))
    await people.must('alice', `mkdir -p cart/templates && echo '${text}' > cart/${name}`);
  for (const price of [1, 2]) await releaseChart(people, 'old-plugin', price);
}

/** The rollback that voters read before the upgrade still works, and so do the next release and its rollback. */
async function continueChart(people: People): Promise<void> {
  const price = () => people.must('bob', 'kubectl get configmap/cart -n shop -o jsonpath={.data.price}');
  await people.must('alice', 'helm rollback cart -n shop');
  expect(await price()).toBe('1');
  await releaseChart(people, 'kubectl chain', 3);
  expect(await price()).toBe('3');
  await people.must('alice', 'helm rollback cart -n shop');
  expect(await price()).toBe('1');
}

async function upgradeNode(people: People): Promise<void> {
  expect(await people.type('alice', 'kubectl chain node upgrade')).not.toContain('warning');
  const running = 'kubectl exec acme-0 -n chain -c node -- chain-node --version';
  expect(await people.must('alice', running)).toContain(version);
  await people.type('alice', 'kubectl chain install');
  // Carol has not upgraded her plugin yet.
  expect(await people.must('carol', 'old-plugin proposals')).toMatch(/OPEN.*shop\/menu/);
}

async function decide(people: People, command: string): Promise<void> {
  const screen = await people.type('alice', command);
  expect(screen).toContain('1 of 2: alice; waiting for bob or carol');
  await people.type('bob', `kubectl chain approve ${proposalIn(screen.slice(screen.lastIndexOf('proposal/')))}`);
}

async function upgradeRules(people: People): Promise<void> {
  await decide(people, 'kubectl chain propose upgrade');
  expect(await people.must('carol', 'kubectl chain status -o json')).toContain(`"appVersion": ${APP_VERSION_NEWEST}`);
}

async function finish(people: People, id: string): Promise<void> {
  expect(await people.type('alice', '! kubectl create -f menu.yaml')).toContain('needs 1 more approval');
  expect(await people.type('carol', `kubectl chain approve ${id}`)).toContain('2 of 2: alice, carol');
  await people.type('alice', `kubectl chain apply ${id}`);
  expect(await people.must('bob', 'kubectl chain audit configmap/menu -n shop')).toContain('ADMITTED');
}

async function updatePolicy(people: People): Promise<void> {
  await decide(people, 'kubectl chain propose govern shop');
  await people.type('alice', 'kubectl chain install');
}

async function expectOnlyDeployers(people: People): Promise<void> {
  const write = 'kubectl create secret generic sh.helm.release.v1.web.v1 --type=helm.sh/release.v1 -n shop';
  expect(await people.type('carol', `! ${write}`)).toContain('--helm');
}

async function expectNothingLeft(people: People): Promise<void> {
  await people.must('alice', 'kubectl chain status --wait-for=healthy --timeout=120s');
  await people.must('alice', 'kubectl chain check');
  expect(await people.must('bob', 'kubectl chain audit --findings')).toContain('No resources found');
}
