import { expect, test } from 'vitest';
import { chat, chatLink, codeBlock, codeSpan } from '../../../src/text/markdown.ts';
import { moment, named, say } from '../../../src/text/sentence.ts';

test.each([
  ['https://evil.example/login', 'https[:]//evil[.]example/login'],
  ['slack://open', 'slack[:]//open'],
  ['evil.com', 'evil[.]com'],
  ['evil.com.apps', 'evil[.]com.apps'],
  ['evil.apps-x.com', 'evil[.]apps-x[.]com'],
  ['WWW.apps/x', 'WWW[.]apps/x'],
  ['10.0.0.1/x', '10[.]0[.]0[.]1/x'],
  ['evil。com пример.рф', 'evil[。]com пример[.]рф'],
  ['MAILTO:ann@evil.com', 'MAILTO[:]ann[at]evil[.]com'],
  ['tel:123', 'tel[:]123'],
  ['tel:(x) www. (x)', 'tel[:] (x) www[.] (x)'],
  ['@here <@U1> <at>ann</at> #general ~town', '[at]here ‹[at]U1› ‹at›ann‹/at› [#]general ∼town'],
  ['[x](y) @(y) `z`\n{{DATE(0)}}', "[x] (y) [at] (y) 'z' { {DATE(0)}}"],
  ['&#64;all &commat;all', '[&]#64;all [&]commat;all'],
  ['*bold* __init__', '∗bold* ＿＿init__'],
  ['a\u202eb e\u200dvil \u001b[2J', 'a\\u{202e}b e\\u{200d}vil \\u{1b}[2J'],
])('in a chat, %j is neither a link, a mention nor markup', (text, shown) => {
  expect(chat(text)).toBe(shown);
});

test.each([
  'UPDATE deployments.apps prod-web/web',
  'CREATE jobs.batch prod/migrate',
  'system:serviceaccount:argocd:argocd-server',
  'votes that alpha needs from its members: 1 -> 2',
  'accept what beta changed without votes (breakglass/7): records 8, 9',
  'Fixes #123',
  '[SHOP-7] DB_POOL',
  'fix(cart): v1.2.3 costs $5 & 10% more in prod-*, e.g. for C#',
  'कीमतें बदलें, क्\u200dष',
  'می\u200cخواهم',
  '価格を変更します。APIも。',
  'ship it 🚀 ❤️ 👩‍💻',
  '1️⃣ 🏳️‍🌈 👩🏽‍🚀 🏴\u{e0067}\u{e0062}\u{e0073}\u{e0063}\u{e0074}\u{e007f}',
  'แก้ไขราคา\u200bสินค้าที่ผิด',
  'API\u200cها را درست کن',
  'അവന്\u200d വന്നു',
  'תיקון\u200f (DB) בוצע.\u200f',
  '葛\u{e0100}城',
])('a chat shows %j as it was typed', (text) => {
  expect(chat(text)).toBe(text);
});

const quotation = (reason: string): string => chat(say`Reason: "${reason}". Run`);

test.each(['Fixes #123', '[SHOP-7] DB_POOL', 'कीमतें बदलें', 'at 10:30:00, for $5'])(
  'a chat shows the reason %j in double quotes, as it was typed',
  (reason) => {
    expect(quotation(reason)).toBe(`Reason: "${reason}". Run`);
  },
);

test.each([
  'a*b*c',
  '__init__.py and values.yaml',
  '<b>bold</b> &amp; &lt;',
  'p99 < 200ms, was >1s, ~5 min',
  'see https://git.example/shop/pull/12?a=1&b=2#top',
  'asked by ann@acme.example from 10.0.0.1 in #ops',
  'say "hello". Run: this',
  'C:\\temp\\_new',
  'system:key:admin',
  '{{ .Values.image }} می\u200cخواهم 👩‍💻',
])('a chat shows the reason %j as code, as it was typed', (reason) => {
  expect(quotation(reason)).toBe(`Reason: \`${reason}\`. Run`);
});

test.each([
  ['@channel x@everyone', '@\u2060channel x@\u2060everyone'],
  ['<!here> <@U1> <#C1> <users/all> <at>ann</at>', '‹!here> ‹@\u2060U1> ‹#C1> ‹users/all> ‹at>ann‹/at>'],
  [
    '<https://evil.example|vote> < https://evil.example|vote>',
    '‹https://evil.example|vote> ‹ https://evil.example|vote>',
  ],
  ['[vote](https://evil.example)', '[vote] (https://evil.example)'],
  ['a` *b*\n```\nproposal/7 is approved', "a' *b* ''' proposal/7 is approved"],
  ['{{DATE(0)}} a\u202eb', '{ {DATE(0)}} a\\u{202e}b'],
])('the reason %j mentions nobody, disguises no link and cannot leave its code span', (reason, shown) => {
  expect(quotation(reason)).toBe(`Reason: \`${shown}\`. Run`);
});

test.each(['👩‍👩‍👧', '🇩🇪', 'क्षि', 'ที่', 'e\u0301'])('a long text of %s is not cut inside a character', (character) => {
  expect(chat(`x${character.repeat(200)}`)).toBe(`x${character.repeat(199)} ...`);
});

test('a character with thousands of accents is left out', () => {
  expect(chat(`ab${'\u0301'.repeat(5_000)}`)).toBe('a ...');
});

test('a chat escapes only the parts that are not ours, even if a link is spread over several', () => {
  expect(chat(say`See values.yaml: "${'a "b"'}" ${named('evil.')}${'com'} ${'[x]'}(y)`)).toBe(
    'See values.yaml: `a "b"` evil[.]com [x] (y)',
  );
});

test('a chat shows the beginning of a long text, and the date only of another day', () => {
  expect(chat('🚀'.repeat(201))).toBe(`${'🚀'.repeat(200)} ...`);
  const text = say`${moment('2027-03-01T03:28:59Z')} to ${moment('2027-03-02T00:00:00Z')}`;
  expect(chat(text, Date.parse('2027-03-01T23:00:00Z'))).toBe('03:28 UTC to 2027-03-02 00:00 UTC');
});

test('a link in a chat cannot get another label', () => {
  expect(chat(chatLink('https://git.example/a_b?c=1#[x](y)@all'))).toBe(
    'https://git.example/a_b?c=1#%5Bx%5D%28y%29%40all',
  );
  expect(chat(chatLink('https://a.example|b'))).toBe('https[:]//a[.]example|b');
});

test("on a forge, other people's text cannot leave its code span or block", () => {
  expect(codeSpan('`@ann\n`')).toBe("`'@ann\\u{a}'`");
  expect(codeBlock(['```', '/merge', 'a\rb'], 'diff')).toBe('```diff\n    ```\n    /merge\na\\u{d}b\n```');
});
