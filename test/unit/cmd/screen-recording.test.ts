import { expect, test } from 'vitest';
import { hasSameWords, normalised } from '../../cli/recording.ts';

test.each([
  ['until Tue 2027-01-05 09:51', 'until Mon 2027-03-01 12:00'],
  ['records 7, 12 and record/3', 'records 42 and record/42'],
  ['at height 118', 'at height 42'],
  ['58 minutes left', '59 minutes left'],
])('"%s" is recorded as "%s", wherever the line breaks', (shown, recorded) => {
  for (const text of [shown, shown.replaceAll(' ', '\n  ')])
    expect(hasSameWords(normalised(text), recorded), normalised(text)).toBe(true);
});

test.each([
  'on 9 January 2027 from 08:15 to 09:15 UTC',
  'from 9 January at 23:47 to 10\n  January 2027 at 00:47 UTC',
  'from 31 December 2026 at 23:30 to 1 January 2027 at 00:30 UTC',
])('the period of a report reads the same on any day: %s', (period) => {
  expect(normalised(`The controls held in shop ${period} (green).`)).toBe(
    'The controls held in shop on 1 March 2027 from 11:00 to 12:00 UTC (green).',
  );
});
