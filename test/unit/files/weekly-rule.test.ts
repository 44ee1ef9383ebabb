import { expect, test } from 'vitest';
import { checkedRule, parseWeeklyRule, weeklyPeriods, zoneName } from '../../../src/files/weekly-rule.ts';

function periodsOf(text: string, zone: string, from: string, until: string) {
  const rule = parseWeeklyRule(text);
  if ('problem' in rule) throw new Error(rule.problem);
  return weeklyPeriods(rule, zone, Date.parse(from), Date.parse(until));
}

const WEEKEND = 'Fri 16:00 to Mon 08:00';
const BERLIN = 'Europe/Berlin';

// prettier-ignore
test.each([
  ['summer time begins', WEEKEND, BERLIN, '2027-03-24', '2027-04-06', ['03-26T15:00 03-29T06:00', '04-02T14:00 04-05T06:00']],
  ['summer time ends', WEEKEND, BERLIN, '2027-10-27', '2027-11-09', ['10-29T14:00 11-01T07:00', '11-05T15:00 11-08T07:00']],
  ['summer time begins in the south', WEEKEND, 'Australia/Sydney', '2027-09-29', '2027-10-05', ['10-01T06:00 10-03T21:00']],
  ['summer time ends in the south', WEEKEND, 'Australia/Sydney', '2027-03-31', '2027-04-06', ['04-02T05:00 04-04T22:00']],
  ['the start is in the skipped hour', 'Sun 02:30 to 06:00', BERLIN, '2027-03-27', '2027-03-29', ['03-28T01:00 03-28T04:00']],
  ['the end is in the skipped hour', 'Sat 22:00 to 02:30', BERLIN, '2027-03-27', '2027-03-29', ['03-27T21:00 03-28T01:00']],
  ['the whole period is skipped', 'Sun 02:10 to 02:50', BERLIN, '2027-03-27', '2027-03-29', []],
  ['both are in the repeated hour', 'Sun 02:10 to 02:50', BERLIN, '2027-10-30', '2027-11-01', ['10-31T00:10 10-31T01:50']],
  ['midnight is skipped', 'Sun 00:00 to 24:00', 'America/Santiago', '2027-09-04', '2027-09-07', ['09-05T04:00 09-06T03:00']],
  ['it begins and ends within periods', WEEKEND, 'UTC', '2027-01-10', '2027-01-16', ['01-10T00:00 01-11T08:00', '01-15T16:00 01-16T00:00']],
  ['it names several nights', 'Sun-Mon,Wed 18:00 to 08:00', 'UTC', '2027-01-09', '2027-01-16', ['01-10T18:00 01-11T08:00', '01-11T18:00 01-12T08:00', '01-13T18:00 01-14T08:00']],
  ['whole days touch', 'Sat-Sun 00:00 to 24:00', 'UTC', '2027-01-08', '2027-01-12', ['01-09T00:00 01-11T00:00']],
  ['it ends on the same day a week later', 'Mon 12:00 to Mon 08:00', 'UTC', '2027-01-11T09:00Z', '2027-01-18T09:00Z', ['01-11T12:00 01-18T08:00']],
])('the periods in UTC if %s', (_case, rule, zone, from, until, expected) => {
  const shown = periodsOf(rule, zone, from, until).map((period) => period.map((ms) => new Date(ms).toJSON().slice(5, 16)).join(' '));
  expect(shown).toEqual(expected);
});

test('a rule and a zone have one spelling', () => {
  expect(parseWeeklyRule(' friday  16:00 TO monday 8:00')).toMatchObject({ text: WEEKEND });
  expect(['europe/berlin', 'UTC', 'CET', '+01:00', 'Europe/Nowhere'].map(zoneName)).toEqual([
    BERLIN,
    'UTC',
    undefined,
    undefined,
    undefined,
  ]);
});

test.each([
  'weekends',
  'Fr 16:00 to Mo 08:00',
  'Fri 16:60 to Mon 08:00',
  'Fri 24:00 to Mon 08:00',
  'Fri 16:00 to Mon 24:01',
  'Fri 16:00 to Fri 16:00',
  'Fri 16:00 to 16:00',
  'Mon-Thu 18:00 to Fri 08:00',
  'Mon-Tue-Wed 18:00 to 08:00',
])('"%s" is not a rule', (text) => expect(parseWeeklyRule(text)).toHaveProperty('problem'));

test('a stated rule is shown only if it gives exactly the signed periods', () => {
  const periods = periodsOf(WEEKEND, BERLIN, '2027-01-10', '2028-01-01');
  const weekly = { rule: WEEKEND, timeZone: BERLIN, periods };
  expect(checkedRule(weekly)).toBe(`${WEEKEND} in ${BERLIN}`);
  const [sinceMs, untilMs] = periods[20]!;
  for (const lie of [
    { periods: periods.toSpliced(20, 1) },
    { periods: periods.with(20, [sinceMs, untilMs + 1]) },
    { periods: [[9e15, 9e15 + 1] as const] },
    { rule: 'Fri 18:00 to Mon 08:00' },
    { rule: 'anything' },
    { timeZone: 'Europe/London' },
    { timeZone: 'Europe/Nowhere' },
  ])
    expect(checkedRule({ ...weekly, ...lie })).toBeUndefined();
});
