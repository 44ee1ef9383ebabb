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
/** What both A4 and Letter leave between the margins, in pixels. */
const PRINTABLE = { width: 688, height: 950 };
const audited = eventfulPeriod(5);
const { world } = audited;
let browser: Browser;
let html: string;
let rowCount: number;

beforeAll(async () => {
  ensurePackages({ [CHROMIUM]: 'chromium', '/usr/share/fonts/truetype/dejavu/DejaVuSans.ttf': 'fonts-dejavu-core' });
  browser = await chromium.launch({ executablePath: CHROMIUM, args: ['--disable-gpu', '--disable-quic'] });
  html = (await world.run('report', '-o=html', '--all', '--key', keyFile(world, 'eve of beta'))).out;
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

const bottomOf = async (page: Page, selector: string): Promise<number> => {
  const box = await page.locator(selector).boundingBox();
  return box === null ? Infinity : box.y + box.height;
};

const lines = (page: Page): Promise<number> => page.locator('#rows > tr').count();

test('the page loads nothing, pages and filters its rows, and shows diffs; text of users stays text', async () => {
  const { page, events } = await open(html);
  expect([await lines(page), await page.textContent('#count')]).toEqual([100, `Rows 1 to 100 of ${rowCount}.`]);
  await page.click('#next');
  expect(await lines(page)).toBe(rowCount - 100);
  await page.selectOption('#kind', 'by-two-people');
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

test('it prints all rows with their details and no controls, and the answer fits on the first sheet', async () => {
  const { page } = await open(html);
  await page.evaluate(`addEventListener('beforeprint', () => {
    window.printed = ['#rows .title', '#rows .added'].map((selector) => document.querySelectorAll(selector).length);
  })`);
  expect((await page.pdf({ format: 'A4' })).subarray(0, 4).toString()).toBe('%PDF');
  const [rows, addedLines] = await page.evaluate<number[]>('window.printed');
  expect([rows, addedLines !== 0]).toEqual([rowCount, true]);
  await page.emulateMedia({ media: 'print' });
  await page.setViewportSize(PRINTABLE);
  expect(await page.locator('nav, input, select, .paging button').filter({ visible: true }).count()).toBe(0);
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(PRINTABLE.width);
  expect(await bottomOf(page, '#answer')).toBeLessThan(PRINTABLE.height);
});

test('even without scripts, its first screen says why it is red, and links to the rows', async () => {
  const { page } = await open(html, false);
  expect(await page.innerText('.verdict')).toMatch(/^Red\s+Exceptions were left unresolved/);
  expect(await bottomOf(page, 'nav')).toBeLessThan(900);
  const firstRows: string[] = [];
  for (const link of await page.locator('#reasons a').all())
    firstRows.push(await page.innerText(`${await link.getAttribute('href')} tbody tr`));
  expect(firstRows).toEqual([
    expect.stringMatching(/Unresolved[^]*Not ratified yet/),
    expect.stringMatching(/Unresolved[^]*finding\/1[^]*settings/),
    expect.stringMatching(/Counts against[^]*staging/),
    expect.stringContaining('Counts against'),
    expect.stringContaining('Counts against'),
  ]);
  expect(await page.innerText('#policies')).toMatch(
    /production[^]*Approval by 1 organisation[^]*staging[^]*Not enforced/,
  );
});

test('it is green only if nothing is unresolved and a policy is enforced', async () => {
  const clean = Audited.found();
  clean.approved();
  const verdicts: unknown[] = [];
  for (const flag of ['-A', '-n=staging', '-n=prod-wbe'])
    verdicts.push(
      /class="verdict (\w+)"/.exec((await clean.world.run('report', '-o=html', '--since=150s', flag)).out)?.[1],
    );
  expect(verdicts).toEqual(['green', 'amber', 'red']);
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
  expect(await page.innerText('.changes')).toBe('1 change: 1 by two people.');
});

test('each number of changes leads to as many rows, and a telephone shows all columns', async () => {
  const { page } = await open(html);
  const figures = await page.locator('a[data-kind]').all();
  expect(figures.length).toBe(5);
  for (const figure of figures) {
    await figure.dispatchEvent('click');
    expect(/ of (\d+)/.exec(await page.innerText('#count'))?.[1]).toBe((await figure.innerText()).split(' ')[0]);
  }
  await page.selectOption('#kind', '');
  await page.setViewportSize({ width: 390, height: 800 });
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(390);
});

test('with 100,000 rows it shows a hundred at a time, and finds one', async () => {
  const [row = ''] = /<script type="application\/json">\["change ungoverned".*\n/.exec(html) ?? [];
  const { page, events } = await open(html.replace(row, row.repeat(100_001 - rowCount)));
  expect([await lines(page), await page.textContent('#count')]).toEqual([100, 'Rows 1 to 100 of 100,000.']);
  await page.fill('#search', 'staging');
  expect([await lines(page), events]).toEqual([1, []]);
});
