import { expect, test } from 'vitest';
import { htmlText, markup, withBreaks } from '../../../src/text/html.ts';
import { command, moment, named, say } from '../../../src/text/sentence.ts';

test('a value can neither begin an element nor end an attribute', () => {
  const hostile = '"><img src=x>&amp;';
  expect(htmlText(markup`<p title=${hostile}>${[hostile]}</p>`)).toBe(
    '<p title="&quot;>&lt;img src=x>&amp;amp;">&quot;>&lt;img src=x>&amp;amp;</p>',
  );
});

test('hidden characters are shown, and text that may run from right to left is isolated', () => {
  expect(htmlText(say`${named('שלום')} wrote ${'a\u202eb\n'}`)).toBe('<bdi>שלום</bdi> wrote a\\u{202e}b\\u{a}');
  expect(htmlText(markup`<title>${'שלום'}</title>`)).toBe('<title>שלום</title>');
  expect(htmlText(withBreaks('a\n\n\n\nשלום'))).toBe('a<br/><br/><bdi>שלום</bdi>');
});

test('times and commands get their own elements', () => {
  expect(htmlText(say`At ${moment('2027-03-01T03:28:59Z')}, run ${command('a <b')}`)).toBe(
    'At <time datetime="2027-03-01T03:28:59Z">2027-03-01 03:28 UTC</time>, run <code>a &lt;b</code>',
  );
});

test('a link leads only into the page or to a web site', () => {
  const targets = ['#a', 'https://a.example', '/', '/a', 'javascript:x', '//a.example', '/\\a.example'];
  const kept = targets.filter((href) => htmlText(markup`<a href=${href} />`) !== '<a></a>');
  expect(kept).toEqual(['#a', 'https://a.example', '/', '/a']);
});
