import { expect, test } from 'vitest';
import { ASSETS } from '../../../src/page/views/assets.ts';
import { pageHtml } from '../../../src/page/views/page.ts';
import type { Screen, Voting } from '../../../src/page/views/screen.ts';
import { REVIEW_STYLE } from '../../../src/review/html/style.ts';
import { draftHeading } from '../../../src/review/proposal/heading.ts';
import type { Review } from '../../../src/review/review.ts';
import { risk } from '../../../src/review/risks/risk.ts';
import { say } from '../../../src/text/sentence.ts';

const URL = 'https://vote.example';
const REVIEW: Review = {
  ...{ proposal: null, isFull: false, heading: draftHeading(), termsHash: null, obstacle: null, foldedObjects: '' },
  ...{ context: [], risks: [], comments: [], sections: [], configuration: [], rights: [], unchecked: [], notes: [] },
};

const reviewOf = (voting: Voting, parts: Partial<Review> = {}): Screen => {
  return { kind: 'review', id: 7, review: { ...REVIEW, ...parts }, voting, shown: 's', version: 'v' };
};
const htmlOf = (screen: Screen): string => pageHtml({ url: URL }, screen);

function screensWith(text: string): readonly Screen[] {
  const waiting = [{ id: 8, title: text, author: text, reason: text, progress: text, needsTerminal: true }];
  return [
    { kind: 'locked' },
    { kind: 'opening-link' },
    { kind: 'waiting', waiting, version: 'v' },
    reviewOf({ approveRefusal: text }, { heading: { ...draftHeading(), title: text, reason: text } }),
    { kind: 'result', id: 7, choice: 'approve', outcome: text, progress: text, waiting, nextInRelease: 8 },
    { kind: 'enrol', org: text, member: text, by: 'alice', teams: [text], userHandle: 'h' },
    { kind: 'enrolled', member: text, code: 'c' },
    { kind: 'enrolled', member: text, code: 'c', invitation: { id: 9, by: text } },
    { kind: 'failure', cause: 'bad-link', detail: text },
  ];
}

test("other people's text adds no element, attribute or link to any screen, and is never its title", () => {
  const skeletons = (text: string) =>
    screensWith(text).map((screen) =>
      pageHtml({ url: URL, member: text }, screen)
        .replaceAll(/ data-(?:member|org)="[^"]*"/g, '')
        .match(/<title>.*<\/title>|<[^>]*>/g),
    );
  expect(skeletons('" onclick="x"><a href="https://evil.example">')).toEqual(skeletons('harmless'));
});

test('every screen loads exactly the assets, and has no inline script or style', () => {
  for (const html of screensWith('x').map(htmlOf)) {
    const loaded = html.match(/(?<=<(?:link|script|img)[^>]* (?:href|src)=")[^"]*/g);
    expect(new Set(loaded)).toEqual(new Set(ASSETS.keys()));
    expect(html).not.toMatch(/<style| style=| on\w+=|<script[^>]*>[^<]/);
  }
});

test('only the list and a review have a version, so the script follows no other screen', () => {
  const followed = screensWith('x').filter((screen) => htmlOf(screen).includes('data-version'));
  expect(followed.map(({ kind }) => kind)).toEqual(['waiting', 'review']);
});

test.each<[Voting, readonly string[], readonly string[]]>([
  [{}, ['reject', 'approve'], []],
  [{ approveRefusal: 'why-cap' }, ['reject'], ['cap']],
  [{ approveRefusal: 'why-terminal', rejectRefusal: 'why-terminal' }, [], ['terminal']],
  [{ voted: 'approve', approveRefusal: 'why-repeated' }, ['reject'], []],
  [{ voted: 'approve' }, ['reject'], []],
  [{ voted: 'reject' }, ['approve'], []],
])('with %j, a review offers %j and explains %j', (voting, choices, reasons) => {
  const html = htmlOf(reviewOf(voting));
  const offered = ['reject', 'approve'].filter((choice) => html.includes(`data-action="${choice}"`));
  expect([offered, html.match(/(?<=why-)\w+/g) ?? []]).toEqual([choices, reasons]);
});

test('the worst risk is named before the reason, even if a lesser one is listed first', () => {
  const risks = [risk('unknown-fields', ''), risk('privileged-container', '')];
  const html = htmlOf(reviewOf({}, { risks, heading: { ...draftHeading(), reason: 'the reason' } }));
  expect(/class="worst critical">(.*?)<\/p>.*the reason/.exec(html)?.[1]).toMatch(/ takeover$/);
});

test("a review's own words point to the link in place of --full, and other people's words are unchanged", () => {
  const html = htmlOf(reviewOf({}, { notes: [{ kind: 'folded', level: 'note', text: say`${'--full'}: see --full` }] }));
  expect(html).toContain('--full: see &quot;Show all&quot;');
});

/** As WCAG 2 defines it. */
function luminance(hex: string): number {
  const digits = hex.length === 3 ? hex.replaceAll(/./g, '$&$&') : hex;
  const channels = [...Buffer.from(digits, 'hex')].map((byte) => byte / 255);
  const linear = channels.map((value) => (value <= 0.04045 ? value / 12.92 : ((value + 0.055) / 1.055) ** 2.4));
  return [0.2126, 0.7152, 0.0722].reduce((sum, weight, i) => sum + weight * (linear[i] ?? NaN), 0);
}

test.each(['light', 'dark'])('in the %s scheme, every colour of text has enough contrast on every ground', (scheme) => {
  const block = REVIEW_STYLE.split(':root')[scheme === 'light' ? 1 : 2] ?? '';
  const of = (name: string): number => luminance(new RegExp(`--${name}: #(\\w+)`).exec(block)?.[1] ?? '') + 0.05;
  for (const ink of ['ink', 'faint', 'blue', 'red', 'amber', 'green'])
    for (const ground of ['paper', 'shade', 'red-shade', 'amber-shade', 'green-shade'])
      expect(Math.max(of(ink) / of(ground), of(ground) / of(ink)), `${ink} on ${ground}`).toBeGreaterThan(4.5);
});
