import { expect, test } from 'vitest';
import { parseInstant } from '../../../src/files/instant.ts';

test.each([
  ['2027-01-02T22:00+01:00', '2027-01-02T21:00Z'],
  ['2027-01-02 22:00:30 -0330', '2027-01-03T01:30:30Z'],
  ['2027-01-02T22:00:00.250Z', '2027-01-02T22:00:00.250Z'],
  ['2027-01-02 22:00 UTC', '2027-01-02T22:00Z'],
  ['2027-01-02 22:00 Europe/London', '2027-01-02T22:00Z'],
  ['2027-03-28 01:59 Europe/Berlin', '2027-03-28T00:59Z'],
  ['2027-03-28 03:00 Europe/Berlin', '2027-03-28T01:00Z'],
])('%s is %s', (text, utc) => {
  expect(parseInstant(text)).toEqual({ ms: Date.parse(utc) });
});

test.each([
  ['01.02.2027 22:00Z', 'not a time'],
  ['2027-01-02', 'the time of day is missing'],
  ['2027-01-02T22:00:00', 'the time zone is missing'],
  ['2027-01-02 22:00 BST', 'unknown or ambiguous'],
  ['2027-01-02 22:00 Europe/Atlantis', 'unknown or ambiguous'],
  ['2027-01-02T22:00+25:00', 'unknown or ambiguous'],
  ['2027-02-30T22:00Z', 'does not exist'],
  ['2027-01-02T24:00Z', 'does not exist'],
  ['2027-03-28 02:30 Europe/Berlin', 'the clocks go forward'],
  ['2027-10-31 02:30 Europe/Berlin', 'write 2027-10-31T02:30+02:00 or 2027-10-31T02:30+01:00'],
])('%s is refused: %s', (text, problem) => {
  expect(parseInstant(text)).toEqual({ problem: expect.stringContaining(problem) as string });
});
