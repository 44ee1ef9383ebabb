/** Colleagues read a night, and accept or undo it. Each test continues where the one before ended. */
import { expect, test } from 'vitest';
import { openFindings } from '../harness/findings.ts';
import { withCompany } from '../harness/with-playground.ts';

const WAIT = { timeout: 60_000, interval: 500 };
const LONG = { timeout: 300_000 };
const PASSWORD = 'correct-horse';
const world = withCompany({ company: { onCall: ['bob'], mayRepair: ['bob'] } });

const attempt = (line: string) => world.playground.kubectl('bob', ['-n', 'shop', ...line.split(' ')]);

async function kubectl(line: string): Promise<string> {
  const { code, stdout, shown } = await attempt(line);
  expect(code, shown).toBe(0);
  return stdout;
}

async function chain(member: string, line: string): Promise<string> {
  const key = /^(status|proposals)/.test(line) ? null : member;
  const { code, shown } = await world.playground.chain(key, [...line.split(' '), `--context=${member}`]);
  expect(code, shown).toBe(0);
  return shown;
}

const idIn = (screen: string): number => Number(/proposal\/(\d+) proposed/.exec(screen)?.[1]);
const openProposals = async (): Promise<readonly number[]> =>
  [...(await chain('alice', 'proposals --state OPEN -o name')).matchAll(/proposal\/(\d+)/g)].map(([, id]) =>
    Number(id),
  );
const web = () => kubectl('get deployment web -o jsonpath={.spec.replicas},{.spec.template.spec.containers[0].image}');
const patchSecret = (value: string) => kubectl(`patch secret db -p {"stringData":{"password":"${value}"}}`);

async function expectVerified(...objects: readonly string[]): Promise<void> {
  for (const object of objects) expect(await chain('alice', `verify ${object} -n shop`)).toContain('MATCH');
}

/** Returns what Carol read. */
async function ratify(id: number): Promise<string> {
  const review = await chain('carol', `approve ${id} --yes`);
  await world.committee.approve(id, ['alice'], 'EXECUTED');
  expect(review).not.toContain(PASSWORD);
  expect(review).not.toContain(btoa(PASSWORD).slice(0, 12));
  expect(review.split('\n').length).toBeLessThan(45);
  return review;
}

/** Runs the command that the deciding rejection prints. */
async function rejectAndUndo(id: number): Promise<string> {
  await chain('alice', `reject ${id} --yes`);
  const [, command = ''] =
    /kubectl chain (propose change --undo .*)/.exec(await chain('carol', `reject ${id} --yes`)) ?? [];
  const [screen] = await Promise.all([
    chain('alice', `${command} --yes --timeout 90s`),
    expect
      .poll(openProposals, WAIT)
      .toEqual([id + 1])
      .then(() => world.committee.approve(id + 1, ['carol'])),
  ]);
  return screen;
}

/** Returns its ratification, which is the only open proposal. */
async function breakGlass(incident: string, night: () => Promise<unknown>): Promise<number> {
  await chain('bob', `breakglass open -n shop --incident ${incident} --yes`);
  await night();
  await chain('bob', 'breakglass close --yes');
  const open = await openProposals();
  expect(open).toHaveLength(1);
  return open[0] as number;
}

/** Returns the proposal to ratify the finding, once that lists these writes. */
async function outage(names: readonly string[], night: () => Promise<unknown>): Promise<number> {
  await world.playground.stopNode(0);
  await night();
  await world.playground.startNode(0);
  const findings = () => openFindings(world.committee.reader);
  const listed = async () => (await findings()).flatMap(({ objects }) => objects.map(({ name }) => name)).toSorted();
  await expect.poll(listed, WAIT).toEqual(names);
  await expect.poll(async () => (await findings())[0]?.reports[0]?.throughVersion, WAIT).not.toBe('');
  return idIn(await chain('alice', `propose ratify ${(await findings())[0]?.id} --yes`));
}

test('the day before, colleagues approve the objects', LONG, async () => {
  await chain('alice', 'status --wait-for healthy --timeout 90s');
  const items = [];
  for (const object of [
    'deployment web --image=nginx:1.27 --replicas=2',
    'cronjob invoices --image=billing:1 --schedule=@yearly',
    'secret generic db --from-literal=password=first',
    'configmap prices --from-literal=tea=3',
  ])
    items.push(JSON.parse(await kubectl(`create ${object} --dry-run=client -o json`)) as unknown);
  const stdin = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
  const apply = () => world.playground.kubectl('alice', ['apply', '-n', 'shop', '-f', '-'], { stdin });
  await apply();
  await world.committee.approve(1, ['alice', 'carol']);
  expect(await apply()).toMatchObject({ code: 0 });
});

test('P1: one review shows each object of a break-glass once, and its refusals wait for nobody', LONG, async () => {
  for (const line of ['scale deployment web --replicas=9', 'create job tried --from=cronjob/invoices'])
    expect((await attempt(line)).shown).toContain('GOVERNANCE_VOTES_REQUIRED');
  const id = await breakGlass('INC-1', async () => {
    await kubectl('scale deployment web --replicas=0');
    await kubectl('rollout restart deployment web');
    for (const tag of ['wrong', 'hotfix']) await kubectl(`set image deployment/web nginx=nginx:${tag}`);
    await kubectl('scale deployment web --replicas=3');
    await patchSecret(PASSWORD);
    await kubectl('create job again --from=cronjob/invoices');
  });
  expect(await chain('carol', `show proposal/${id} --full`)).toContain('nginx:wrong');
  const review = await ratify(id);
  for (const part of ['nginx:1.27 -> nginx:hotfix', '2 -> 3', 'in between', 'secret shop/db', 'job shop/again'])
    expect(review).toContain(part);
  expect(review.match(/^~ .*shop\/web/gm)).toHaveLength(1);
  await expectVerified('deployment/web', 'secret/db', 'job/again');
});

test('after a rejected break-glass, one command restores all but the Secret', LONG, async () => {
  const id = await breakGlass('INC-2', async () => {
    await kubectl('scale deployment web --replicas=1');
    await kubectl('delete configmap prices');
    await kubectl('create configmap extra');
    await patchSecret('third');
  });
  expect(await rejectAndUndo(id)).toContain('secret shop/db is not restored');
  expect(await web()).toBe('3,nginx:hotfix');
  expect(await kubectl('get configmap prices extra --ignore-not-found -o name')).toBe('configmap/prices\n');

  const [again = ''] = /propose ratify breakglass\/\d+/.exec(await chain('alice', 'status')) ?? [];
  expect(await ratify(idIn(await chain('alice', `${again} --yes`)))).toContain(`proposal/${id + 1} has changed it too`);
  await expectVerified('deployment/web', 'configmap/prices', 'configmap/extra');
});

test('P4: a repair during an outage gets the same review, with a Job that was started by hand', LONG, async () => {
  expect((await attempt('delete configmap prices')).shown).toContain('GOVERNANCE_VOTES_REQUIRED');
  const id = await outage(['by-hand', 'db', 'prices', 'web', 'web'], async () => {
    await kubectl('set image deployment/web nginx=nginx:repair');
    await kubectl('scale deployment web --replicas=2');
    await kubectl('create job by-hand --from=cronjob/invoices');
    await kubectl('delete configmap prices');
    await patchSecret(PASSWORD);
  });
  const review = await ratify(id);
  for (const part of ['nginx:hotfix -> nginx:repair', '3 -> 2', 'secret shop/db', 'job shop/by-hand', 'shop/prices'])
    expect(review).toContain(part);
  await expectVerified('deployment/web', 'secret/db', 'job/by-hand', 'configmap/prices');
  expect(await openProposals()).toEqual([]);
});

test('P4: after a rejected repair, one command restores the objects and closes the finding', LONG, async () => {
  const id = await outage(['marker', 'web'], async () => {
    await kubectl('set image deployment/web nginx=nginx:unwanted');
    await kubectl('create configmap marker');
  });
  await rejectAndUndo(id);
  expect(await web()).toBe('2,nginx:repair');
  await expect.poll(() => openFindings(world.committee.reader), WAIT).toEqual([]);
});

test('P4: break-glass on top of a repair leaves its finding open, and both can be ratified', LONG, async () => {
  const repair = await outage(['web'], () => kubectl('set image deployment/web nginx=nginx:last'));
  await chain('bob', 'breakglass open -n shop --incident INC-3 --yes');
  await kubectl('label deployment web incident=INC-3');
  await chain('bob', 'breakglass close --yes');
  expect(await ratify(repair + 1)).toContain('incident');
  expect(await ratify(repair)).toContain('nginx:repair -> nginx:last');
  await expectVerified('deployment/web');
});

test('verify confirms an object that was scaled under an access', LONG, async () => {
  const id = idIn(await chain('bob', 'propose access -n shop --for 1h --reason INC-4 --yes'));
  await world.committee.approve(id, ['bob', 'carol'], 'EXECUTED');
  await kubectl('scale deployment web --replicas=4');
  expect(await chain('alice', 'verify deployment/web -n shop')).toMatch(/MATCH[^]*scaled to 4 under the access/);
});
