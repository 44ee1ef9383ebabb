import { afterEach, expect, test, vi } from 'vitest';
import { periodOf } from '../../../cmd/kubectl-chain/audit/history/period.ts';
import { zonedTime } from '../../../src/text/zoned-time.ts';
import { parseTime } from '../../../src/files/time.ts';

afterEach(() => vi.unstubAllEnvs());

const moment = (time: string) => ({ firstMs: Date.parse(time), lastMs: Date.parse(time), endMs: Date.parse(time) });

test.each([
  ['2026-11-24 6:00 +0100', '2026-11-24T05:00:00Z'],
  ['2026-11-24t06:00:00-05:30', '2026-11-24T11:30:00Z'],
  ['2026-11-24T06:00:00.123456789Z', '2026-11-24T06:00:00.123Z'],
  ['2026-11-24T06:00:00.5 UTC', '2026-11-24T06:00:00.500Z'],
  ['Tue, 24 Nov 2026 06:00:00 GMT', '2026-11-24T06:00:00Z'],
  ['2027-01-02 22:00 Europe/London', '2027-01-02T22:00Z'],
  ['2027-01-02 22:00 Singapore', '2027-01-02T14:00Z'],
  ['2027-03-28 01:59 Europe/Berlin', '2027-03-28T00:59Z'],
  ['2027-03-28 03:00 Europe/Berlin', '2027-03-28T01:00Z'],
  ['2027-10-31T02:30+01:00[Europe/Berlin]', '2027-10-31T01:30Z'],
  ['Sun 2027-10-31 02:30:00 +02:00 Europe/Berlin', '2027-10-31T00:30Z'],
])('%s is %s on every machine', (text, expected) => {
  for (const zone of ['UTC', 'America/New_York', 'Asia/Tokyo']) {
    vi.stubEnv('TZ', zone);
    expect(parseTime(text)).toEqual(moment(expected));
  }
});

test.each([
  ['America/New_York', '10:00Z', '-04:00 America/New_York'],
  [':Europe/Berlin', '04:00Z', '+02:00 Europe/Berlin'],
  [':/usr/share/zoneinfo/Europe/Berlin', '04:00Z', '+02:00 Europe/Berlin'],
  ['JST-5', '01:00Z', '+05:00'],
  ['UTC+3', '09:00Z', '-03:00'],
  ['UTC0', '06:00Z', 'UTC'],
  ['', '06:00Z', 'UTC'],
])('with TZ=%s, a time without a zone is read and shown as local time', (setting, utc, shown) => {
  vi.stubEnv('TZ', setting);
  const expected = moment(`2026-07-24T${utc}`);
  expect(parseTime('2026-07-24 06:00')).toEqual(expected);
  expect(parseTime('24 Jul 2026 6:00')).toEqual(expected);
  expect(zonedTime(expected.firstMs)).toBe(`Fri 2026-07-24 06:00:00 ${shown}`);
});

test('TZ=:/etc/localtime means the zone of the machine', () => {
  vi.stubEnv('TZ', undefined);
  const expected = [zonedTime(0), parseTime('2026-07-24')];
  vi.stubEnv('TZ', ':/etc/localtime');
  expect([zonedTime(0), parseTime('2026-07-24')]).toEqual(expected);
});

test('if TZ has rules that Node.js cannot follow, a time needs its zone', () => {
  vi.stubEnv('TZ', 'CET-1CEST,M3.5.0,M10.5.0/3');
  expect(parseTime('2026-07-24 06:00')).toEqual({ problem: expect.stringContaining('TZ does not name a time zone') });
  expect(parseTime('2026-07-24 06:00Z')).toEqual(moment('2026-07-24T06:00Z'));
  expect(zonedTime(0)).toBe('Thu 1970-01-01 00:00:00 UTC');
});

test.each([
  ['2026-02-30', 'this day does not exist'],
  ['2026-02-29T00:00:00Z', 'this day does not exist'],
  ['2026-13-01', 'this day does not exist'],
  ['31 April 2026', 'this day does not exist'],
  ['2027-01-02T24:00Z', 'this time of day does not exist'],
  ['2027-01-02 22:00 BST', 'unknown or ambiguous'],
  ['2027-01-02 22:00 EST', 'unknown or ambiguous'],
  ['2027-01-02 22:00 Europe/Atlantis', 'unknown or ambiguous'],
  ['2027-01-02T22:00+25:00', 'unknown or ambiguous'],
  ['2027-01-02 22:00 +02:00 Europe/Berlin', 'does not have the offset +02:00'],
  ['2027-03-28 02:30 Europe/Berlin', 'the clocks go forward'],
  ['2027-10-31 02:30 Europe/Berlin', 'write 2027-10-31T02:30+02:00 or 2027-10-31T02:30+01:00'],
  ...['02/13/2026', '01.02.2026', '24.11.2026', '2026-11 06:00', '2026-11-24 6:00 PM', '2026-11-24T06', ''].map(
    (text) => [text, 'not a time; write 2026-11-24'],
  ),
])('%j is refused: %s', (text, said) => {
  expect(parseTime(text)).toEqual({ problem: expect.stringContaining(said) });
});

const nowMs = Date.parse('2026-11-24T12:00:00Z');

test.each([
  ['2026-11-20', '2026-11-20T05:00:00Z', '2026-11-21T04:59:59.999Z'],
  ['2026/1/5 UTC', '2026-01-05T00:00:00Z', '2026-01-05T23:59:59.999Z'],
  ['2026-11-20 +01:00', '2026-11-19T23:00:00Z', '2026-11-20T22:59:59.999Z'],
  ['2026-10-25 Europe/Berlin', '2026-10-24T22:00:00Z', '2026-10-25T22:59:59.999Z'],
  // This day begins at one o'clock.
  ['2026-09-06 America/Santiago', '2026-09-06T04:00:00Z', '2026-09-07T02:59:59.999Z'],
  ['2026-03', '2026-03-01T05:00:00Z', '2026-04-01T03:59:59.999Z'],
  ['2026-11-20T00:00:00Z', '2026-11-20T00:00:00Z', '2026-11-20T00:00:00Z'],
  ['1d1h30m', '2026-11-23T10:30:00Z', '2026-11-23T10:30:00Z'],
  ['3600', '2026-11-24T11:00:00Z', '2026-11-24T11:00:00Z'],
])('in New York, --since and --until %s are from %s to %s', (text, first, last) => {
  vi.stubEnv('TZ', 'America/New_York');
  expect(periodOf({ since: text, until: text }, nowMs)).toEqual({
    sinceMs: Date.parse(first),
    untilMs: Date.parse(last),
  });
});

test.each([
  [{ since: '2026' }, '--since 2026: ambiguous: write a day such as 2026-01-01, or 2026s for seconds'],
  [{ since: '20261124' }, 'ambiguous'],
  [{ until: '1795521600' }, 'ambiguous'],
  [{ until: '2026-02-30' }, '--until 2026-02-30: this day does not exist'],
  [{ since: '1w' }, 'must be a duration such as'],
  [{ since: '1h', until: '2h' }, '--since 1h is later than --until 2h'],
])('%j is refused by name', (options, said) => {
  expect(() => periodOf(options, nowMs)).toThrow(said);
});
