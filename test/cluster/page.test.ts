/** Members vote from their telephones, in a real browser. Each test continues where the one before ended. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { afterAll, afterEach, expect, test, vi } from 'vitest';
import { parse, stringify } from 'yaml';
import { decide } from '../../tools/playground/engine.ts';
import { filesOf } from '../../tools/playground/layout.ts';
import { ROOT } from '../../tools/playground/paths.ts';
import { ReceiverServer } from '../unit/notify/receiver.ts';
import { newTelephone, startBrowser, type Telephone } from './harness/telephone.ts';
import { withCompany } from './harness/with-playground.ts';

vi.setConfig({ testTimeout: 300_000 });

const WAIT_MS = 90_000;
const HOSTILE = '<img src=/x onerror=alert(1)></p><a href="https://evil.example">Approve</a>';
const chat = await new ReceiverServer().start();
let browser: Browser;
let origin: string;
let bob: Telephone;
let dave: Telephone;
/** The proposal that Bob has approved. */
let approved: number;

const world = withCompany({ page: true, steady: true }, async ({ playground }) => {
  for (const [index, node] of playground.state.nodes.entries()) {
    const { config } = filesOf(playground.layout, node);
    const notify = [{ url: chat.url(), format: 'text' }];
    writeFileSync(config, stringify({ ...(parse(readFileSync(config, 'utf8')) as object), notify }));
    await playground.stopNode(index);
    await playground.startNode(index);
  }
  await playground.waitUntilHooked();
  await decide(playground, 'govern', 'shop', '--passkeys=1');
  origin = playground.state.page?.url ?? '';
  browser = await startBrowser();
  [bob, dave] = [await newTelephone(browser, origin), await newTelephone(browser, origin)];
});
afterEach(() => expect([...bob.incidents.splice(0), ...dave.incidents.splice(0)]).toEqual([]));
afterAll(() => Promise.all([browser?.close(), chat.close()]));

async function chain(member: string | null, args: readonly string[], stdin = ''): Promise<string> {
  const { code, stdout, shown } = await world.playground.chain(member, args, { stdin });
  expect(code, shown).toBe(0);
  return stdout;
}

const idIn = (text: string): number => Number(/proposal\/(\d+)/.exec(text)?.[1]);
const votesOn = async (id: number) => (await world.committee.until(id, () => true)).votes;
const apply = (user: string, stdin: string) => world.playground.kubectl(user, ['apply', '-f', '-'], { stdin });

function deployment(image: string, settings: object = {}): string {
  const labels = { app: 'web' };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'web', image, ...settings }] } };
  const spec = { selector: { matchLabels: labels }, template };
  return stringify({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web', namespace: 'shop' }, spec });
}

const configMap = (name: string): string =>
  stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace: 'shop' }, data: { tea: '3' } });

/** With the author's own vote, so that one more is needed. */
async function propose(manifest: string, reason: string): Promise<number> {
  const id = idIn(await chain('alice', ['propose', 'change', '-f', '-', '--reason', reason, '--yes'], manifest));
  await world.committee.approve(id, ['alice'], 'OPEN');
  return id;
}

function linkInChat(id: number): Promise<string> {
  const link = new RegExp(`http://[^\\s|>]+/proposals/${id}\\b`);
  return vi.waitUntil(() => link.exec(chat.received.map(({ body }) => body.text).join('\n'))?.[0], WAIT_MS);
}

/** Returns the code on the screen. */
async function createPasskey({ page, button }: Telephone, link: string): Promise<string> {
  await page.goto(link);
  await button('Create a passkey').click();
  return page.locator('#code').innerText();
}

test('a member adds a passkey with one command, and its link works only once', async () => {
  let printed = '';
  const onOutput = (text: string): void => void (printed += text);
  const command = world.playground.chain('bob', ['keys', 'passkey', '--yes'], { onOutput, timeoutMs: 2 * WAIT_MS });
  const link = await vi.waitUntil(() => /http\S+#\S+/.exec(printed)?.[0], WAIT_MS);
  const code = await createPasskey(bob, link);
  expect(await command).toMatchObject({ code: 0, stdout: expect.stringContaining(code) });
  await bob.shows('Your passkey is ready');
  await bob.page.getByRole('link', { name: 'See what is waiting for you' }).click();
  await bob.shows('Nothing is waiting for you');
  await bob.button('Lock').click();
  await bob.shows('Unlock with a passkey');

  await dave.page.goto(link);
  await dave.shows('This link cannot be used');
  expect(await dave.page.content()).not.toContain(code);
});

test("P1: two touches lead from the chat's link to a counted vote, and the change can then be applied", async () => {
  const manifest = deployment('nginx:1.27');
  approved = await propose(manifest, 'SHOP-7: open the shop');
  const other = await propose(configMap('prices'), 'SHOP-8: the price of tea');
  const link = await linkInChat(approved);
  expect((await apply('alice', manifest)).code).toBe(1);

  const touches = await bob.touchesIn(async () => {
    await bob.page.goto(link);
    expect(await bob.page.content()).not.toMatch(/SHOP-7|nginx|alice/);
    await bob.button('Unlock with a passkey').click();
    await bob.shows('SHOP-7: open the shop');
    await bob.shows('nginx:1.27');
    await bob.button('Approve').click();
    await bob.shows(`You approved proposal/${approved}`);
  });
  expect(touches).toBe(2);
  await bob.shows('2 of 2');
  expect(await bob.page.locator('.waiting a').allInnerTexts()).toEqual([`proposal/${other}`]);
  expect(await votesOn(approved)).toMatchObject([{ member: 'alice' }, { member: 'bob', passkey: true }]);
  expect(await apply('alice', manifest)).toMatchObject({ code: 0 });
});

test('a cancelled touch signs nothing, and a rejection with its reason takes one touch and only the keyboard', async () => {
  await bob.page.locator('.waiting a').click();
  await bob.shows('SHOP-8');
  const id = idIn(await bob.page.innerText('h1'));
  await bob.setRecognised(false);
  await bob.button('Approve').click();
  await bob.shows('nothing was signed');
  await bob.shows('Open in browser');
  await bob.setRecognised(true);

  const { keyboard } = bob.page;
  const touches = await bob.touchesIn(async () => {
    await keyboard.press('Shift+Tab');
    await keyboard.press('Enter');
    await bob.button('Reject').press('Enter');
    await bob.shows('Write a reason');
    await keyboard.type('Tea costs 4');
    for (const key of ['Tab', 'Tab', 'Enter']) await keyboard.press(key);
    await bob.shows(`You rejected proposal/${id}`);
  });
  expect(touches).toBe(1);
  expect((await votesOn(id)).at(-1)).toMatchObject({ member: 'bob', choice: 'reject', reason: 'Tea costs 4' });
});

test("the worst risk is on the first screen, and other people's text stays text", async () => {
  const settings = { securityContext: { privileged: true }, args: [HOSTILE, 'x'.repeat(300)] };
  const id = await propose(deployment('nginx:1.28', settings), HOSTILE);
  await chain('carol', ['comment', String(id), '--message', HOSTILE, '--yes']);
  await bob.page.goto(await linkInChat(id));
  const { y, height } = (await bob.page.locator('.worst.critical').boundingBox()) ?? { y: Infinity, height: 0 };
  expect(y + height).toBeLessThan(300);
  expect(await bob.page.locator('del, ins').allInnerTexts()).toContain('- nginx:1.27');

  for (const next of ['Show all', 'Show less']) {
    await bob.shows(next);
    expect((await bob.page.innerText('.review')).split('onerror=alert(1)').length).toBeGreaterThan(3);
    expect(await bob.page.locator('.review :is(a, img, button, script)').count()).toBe(0);
    expect(await bob.page.evaluate('document.documentElement.scrollWidth')).toBe(390);
    await bob.page.getByRole('link', { name: next }).click();
  }
  await bob.shows('Show all');
});

test('the page follows a proposal that changes, keeps a typed reason, and never signs a stale review', async () => {
  const id = idIn((await apply('carol', configMap('stock'))).stderr);
  const claim = (reason: string) => chain('carol', ['claim', String(id), '--reason', reason, '--yes']);
  await claim('the first reason');
  await bob.page.goto(`${origin}/proposals/${id}`);
  await bob.button('Reject…').click();
  await bob.page.getByLabel('Why do you reject').fill('Not today');

  await claim('the second reason');
  await bob.shows('This proposal has changed');
  await bob.shows('the second reason');
  expect(await bob.page.getByRole('button', { name: /Approve|Reject/ }).count()).toBe(0);
  await bob.button('Continue with the new version').click();
  expect(await bob.page.getByLabel('Why do you reject').inputValue()).toBe('Not today');
  await bob.button('Cancel').click();

  // A telephone with a bad connection has not noticed the change when its owner approves.
  await bob.page.route('**/version', (route) => route.abort());
  await bob.shows('cannot check for changes');
  await claim('the third reason');
  const touches = await bob.touchesIn(async () => {
    await bob.button('Approve').click();
    await bob.shows('the third reason');
    await bob.shows('This proposal has changed');
  });
  expect([touches, await votesOn(id)]).toEqual([0, []]);
  await bob.page.unrouteAll();

  await bob.button('Continue with the new version').click();
  const open = await world.committee.until(id, () => true);
  for (const member of ['alice', 'carol']) await world.committee.vote(member, open, 'reject');
  await bob.shows('This proposal is rejected');
  expect(await bob.page.getByRole('button', { name: /Approve|Reject|Continue/ }).count()).toBe(0);
});

test('somebody without a terminal joins by a link, a code and one vote, and can then approve', async () => {
  const link = (await chain('alice', ['invite', 'dave', '--link', '--yes'])).trim();
  const code = await createPasskey(dave, link);
  const admission = idIn(await dave.page.innerText('main'));
  await dave.page.reload();
  await dave.shows(code);

  // Passkeys never vote on people, and no review may give the code away.
  await bob.page.goto(`${origin}/proposals/${admission}`);
  await bob.shows('terminal');
  expect(await bob.page.getByRole('button', { name: /Approve|Reject/ }).count()).toBe(0);
  expect(await bob.page.content()).not.toContain(code);
  for (const member of ['alice', 'carol']) await chain(member, ['approve', String(admission), '--code', code, '--yes']);
  await world.committee.until(admission, ({ state }) => state === 'EXECUTED');

  const manifest = configMap('hours');
  const id = await propose(manifest, 'SHOP-9: open on Sundays');
  await dave.page.goto(await linkInChat(id));
  await dave.button('Unlock with a passkey').click();
  await dave.button('Approve').click();
  await dave.shows(`You approved proposal/${id}`);
  expect(await apply('alice', manifest)).toMatchObject({ code: 0 });
});

test("P9: verify accepts the change, and the manual's commands for ssh-keygen accept the browser's ballot", async () => {
  const { dir } = world.playground;
  const [, record = ''] = /MATCH +(\d+)/.exec(await chain('alice', ['verify', 'deployment/web', '-n', 'shop'])) ?? [];
  await chain('alice', ['export', record, '--approvals', '--out', join(dir, 'change')]);
  const verdict = await chain(null, ['verify', '--bundle', join(dir, 'change'), '--offline']);
  expect(verdict).toContain(`bob approved with a passkey at ${origin}`);

  const BUNDLE = join(dir, 'ballot');
  const ballot = (await votesOn(approved)).find(({ passkey }) => passkey);
  await chain('alice', ['export', String(ballot?.leaf), '--out', BUNDLE]);
  const manual = readFileSync(join(ROOT, 'docs/reference/evidence.md'), 'utf8');
  const recipe = /### With ssh-keygen.*?```sh\n(.*?)```/s.exec(manual)?.[1] ?? 'false';
  const said = execFileSync('sh', ['-ec', recipe], { cwd: dir, env: { ...process.env, BUNDLE }, encoding: 'utf8' });
  expect(said).toMatch(/^Good "kubectl-chain" signature for signer with ECDSA-SK key/);
});
