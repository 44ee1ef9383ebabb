import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { chromium, type Browser, type Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest';
import { ensurePackages } from '../../../install/machine/packages.ts';
import { cleanUp, keyFile } from '../fake-terminal.ts';
import { Audited, eventfulPeriod, MARKUP } from './quarter.ts';

vi.setConfig({ testTimeout: 180_000, hookTimeout: 600_000 });
cleanUp();

const CHROMIUM = '/usr/bin/chromium';
const audited = eventfulPeriod(5);
const { world } = audited;
let browser: Browser;
let html: string;
let rowCount: number;

beforeAll(async () => {
  ensurePackages({ [CHROMIUM]: 'chromium', '/usr/share/fonts/truetype/dejavu/DejaVuSans.ttf': 'fonts-dejavu-core' });
  browser = await chromium.launch({ executablePath: CHROMIUM, args: ['--disable-gpu', '--disable-quic'] });
  html = (await world.run('report', '-o=html', '--key', keyFile(world, 'eve of beta'))).out;
  rowCount = (await audited.report('--since=30d')).rows.length;
});
afterEach(() => Promise.all(browser.contexts().map((context) => context.close())));
afterAll(() => browser.close());

/** `events`: requests for anything but the file, errors, and violations of the content security policy. */
async function open(content: string, javaScriptEnabled = true): Promise<{ page: Page; events: string[] }> {
  const file = join(world.home, 'report.html');
  writeFileSync(file, content);
  const page = await browser.newPage({ viewport: { width: 1280, height: 900 }, offline: true, javaScriptEnabled });
  page.setDefaultTimeout(120_000);
  const events: string[] = [];
  const url = pathToFileURL(file).href;
  // Chromium draws the icon of a date field from a data URL.
  page.on('request', (request) => {
    if (request.url() !== url && !request.url().startsWith('data:')) events.push(request.url());
  });
  page.on('pageerror', ({ message }) => void events.push(message));
  page.on('console', (message) => void events.push(message.text()));
  await page.goto(url);
  return { page, events };
}

const lines = (page: Page): Promise<number> => page.locator('#rows > tr').count();

test('the page loads nothing, pages and filters its rows, and shows diffs; text of users stays text', async () => {
  const { page, events } = await open(html);
  expect([await lines(page), await page.textContent('#count')]).toEqual([100, `Rows 1 to 100 of ${rowCount}.`]);
  await page.click('#next');
  expect(await lines(page)).toBe(rowCount - 100);
  await page.selectOption('#kind', 'by-approval');
  expect(await lines(page)).toBe(5);
  await page.locator('#rows button').first().click();
  expect(await page.locator('#rows .added').allTextContents()).toContainEqual(expect.stringContaining('web:7'));
  await page.locator('#rows button').first().click();
  await page.selectOption('#kind', '');
  await page.fill('#search', 'ONERROR dev');
  await page.click('#rows button');
  expect(await page.locator('#rows td').allTextContents()).toContain(MARKUP);
  expect(await page.locator('#exceptions td').allTextContents()).toContain(MARKUP);
  await page.fill('#search', '');
  for (const field of ['#from', '#to']) await page.fill(field, '2025-10-10');
  expect(await lines(page)).toBe(6);
  expect([await page.locator('img').count(), await page.title(), events]).toEqual([
    0,
    expect.stringMatching(/^Change report/),
    [],
  ]);
});

test('its policy stops a script that somebody added', async () => {
  const { page, events } = await open(html.replace('<main>', '<main><script>document.title = 1</script>'));
  expect([await page.title(), events]).toEqual([
    expect.stringMatching(/^Change report/),
    [expect.stringContaining('Content Security Policy')],
  ]);
});

test('it prints all rows, not only those on the screen', async () => {
  const { page } = await open(html);
  await page.evaluate(
    `addEventListener('beforeprint', () => (window.printed = document.getElementById('rows').rows.length))`,
  );
  expect((await page.pdf({ preferCSSPageSize: true })).subarray(0, 4).toString()).toBe('%PDF');
  expect(await page.evaluate('window.printed')).toBe(rowCount);
});

test('also without scripts, it leads with the open bypass, then the policies', async () => {
  const { page } = await open(html, false);
  expect(await page.innerText('main')).toMatch(
    /^Unresolved at the end[^]*1 finding\.[^]*1 break-glass incident\.[^]*Policies in force[^]*Changes per day[^]*Break-glass 2 break-glass incidents[^]*2 approvals -> 1/,
  );
  expect(await page.locator('#unresolved tbody tr').allInnerTexts()).toEqual([
    expect.stringMatching(/Bypass[^]*finding\/1[^]*settings/),
    expect.stringMatching(/Bypass[^]*Create or update configmaps\/settings[^]*Not ratified yet/),
    expect.stringContaining('Not ratified yet'),
  ]);
  expect(await page.innerText('#policies')).toMatch(
    /production[^]*Approval by 1 organisation[^]*staging[^]*Not enforced/,
  );
  expect(await page.locator('.good').count()).toBe(0);
});

test('it is green only if nothing is unresolved and a policy is enforced', async () => {
  const clean = Audited.found();
  clean.approved();
  const verdicts: unknown[] = [];
  for (const flag of ['-A', '-n=staging', '-n=prod-wbe'])
    verdicts.push(
      /class="verdict (\w+)"/.exec((await clean.world.run('report', '-o=html', '--since=150s', flag)).out)?.[1],
    );
  expect(verdicts).toEqual(['good', 'unguarded', 'bad']);
});

test("it links to the source of a change, as its proposer's statement", async () => {
  const other = Audited.found();
  const [{ chain }, { change }] = [other, other.written('prod-web')];
  const url = "https://git.example/7?a='onclick='b'&c";
  chain.propose('alpha', [change], { source: { url } });
  for (const org of ['beta', 'gamma']) chain.held(1).vote(org, 1);
  chain.review(change);
  const { page, events } = await open((await other.world.run('report', '-o=html')).out);
  expect([await page.getAttribute('#rows a', 'href'), events]).toEqual([url, []]);
  expect(await page.innerText('#rows')).toContain('according to the proposer');
  expect(await page.innerText('#headline')).toMatch(/^1 governed change: 1 with a second person/);
});

test('each figure leads to as many rows, and a telephone shows all columns', async () => {
  const { page } = await open(html);
  const figures = await page.locator('a[data-kind]').all();
  expect(figures.length).toBeGreaterThan(6);
  for (const figure of figures) {
    await figure.dispatchEvent('click');
    expect(/ of (\d+)/.exec(await page.innerText('#count'))?.[1] ?? '0').toBe(await figure.innerText());
  }
  await page.selectOption('#kind', '');
  await page.setViewportSize({ width: 390, height: 800 });
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(390);
});

test('with 100,000 rows it shows a hundred at a time, and finds one', async () => {
  const [row = ''] = /<script type="application\/json">\["change by-no-policy ungoverned".*\n/.exec(html) ?? [];
  const { page, events } = await open(html.replace(row, row.repeat(100_001 - rowCount)));
  expect([await lines(page), await page.textContent('#count')]).toEqual([100, 'Rows 1 to 100 of 100,000.']);
  await page.fill('#search', 'staging');
  expect([await lines(page), events]).toEqual([1, []]);
});
