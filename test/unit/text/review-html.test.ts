import { expect, test } from 'vitest';
import type { ChangeReview } from '../../../src/review/configuration/change-review.ts';
import { reviewHtml } from '../../../src/review/html/review.ts';
import { draftHeading } from '../../../src/review/proposal/heading.ts';
import type { Review } from '../../../src/review/review.ts';
import { risk } from '../../../src/review/risks/risk.ts';
import { htmlText } from '../../../src/text/html.ts';

const EMPTY: Review = {
  proposal: null,
  isFull: false,
  heading: draftHeading(),
  context: [],
  risks: [],
  foldedObjects: '',
  comments: [],
  sections: [],
  configuration: [],
  rights: [],
  unchecked: [],
  notes: [],
  termsHash: null,
  obstacle: null,
};

const htmlOf = (parts: Partial<Review>): string => htmlText(reviewHtml({ ...EMPTY, ...parts }));
const marksIn = (html: string): readonly string[] => html.match(/(?<=mark-)\w+/g) ?? [];

test('warnings and the worst risks come before the diff, and what was not checked follows it', () => {
  const rows = [{ kind: 'edit', field: 'replicas', old: 'mark-old', new: 'mark-new' }] as const;
  const html = htmlOf({
    context: [{ kind: 'rival-proposal', level: 'warning', text: 'mark-rival' }],
    risks: [risk('deletes', 'mark-low'), risk('privileged-container', 'mark-critical')],
    sections: [{ action: 'change', objects: [], title: 'web', images: [], rows, isFull: false }],
    unchecked: [{ kind: 'no-key', level: 'unchecked', text: 'mark-unchecked' }],
  });
  expect(marksIn(html)).toEqual(['rival', 'critical', 'low', 'old', 'new', 'unchecked']);
  expect(html).toMatch(/<details open>.*<del>- mark-old<\/del><ins>\+ mark-new<\/ins>/);
});

test('the weakenings of all changes come first, and only a document that the remarks replace is folded', () => {
  const change: ChangeReview = {
    title: 'a',
    weakenings: [],
    warnings: [],
    unchecked: [],
    notes: [],
    diff: [],
    records: [],
  };
  const html = htmlOf({
    configuration: [
      { ...change, warnings: ['mark-warning'], diff: ['+ mark-needed'] },
      { ...change, weakenings: ['mark-weakening'], diff: ['+ mark-optional'], isDiffOptional: true },
    ],
  });
  expect(html.split('<details>').map(marksIn)).toEqual([['weakening', 'warning', 'needed'], ['optional']]);
});
