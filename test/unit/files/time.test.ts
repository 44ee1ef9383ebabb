import { afterEach, expect, test, vi } from 'vitest';
import { periodOf } from '../../../cmd/kubectl-chain/audit/history/audit-filters.ts';
import { parseTime } from '../../../src/files/time.ts';

afterEach(() => vi.unstubAllEnvs());

test.each([
  ['2026-1-5', '2026-01-05T00:00:00Z'],
  ['2026-11-24 6:00', '2026-11-24T06:00:00Z'],
  ['2026-11-24T06:00:00.5', '2026-11-24T06:00:00.500Z'],
  ['Nov 24, 2026 6:00 PM', '2026-11-24T18:00:00Z'],
  ['2026-11-24 6:00 +0100', '2026-11-24T05:00:00Z'],
  ['2026-11-24 6:00 EST', '2026-11-24T11:00:00Z'],
  ['2026-11-24t06:00:00-05:30', '2026-11-24T11:30:00Z'],
  ['2026-11-24T06:00:00.123456789Z', '2026-11-24T06:00:00.123Z'],
  ['Tue Nov 24 06:00:00 UTC 2026', '2026-11-24T06:00:00Z'],
  ['Tue, 24 Nov 2026 06:00:00 +0100', '2026-11-24T05:00:00Z'],
  ['2026/11/24', '2026-11-24T00:00:00Z'],
  ['11/24/2026', '2026-11-24T00:00:00Z'],
  ['01.01.2026', '2026-01-01T00:00:00Z'],
  ['2028-02-29', '2028-02-29T00:00:00Z'],
  ['2026-11', '2026-11-01T00:00:00Z'],
  ['2026', '2026-01-01T00:00:00Z'],
])('%s is %s on every machine', (text, expected) => {
  for (const zone of ['UTC', 'America/New_York', 'Asia/Tokyo']) {
    vi.stubEnv('TZ', zone);
    expect(parseTime(text)).toMatchObject({ firstMs: Date.parse(expected) });
  }
});

test.each([
  ['2026-02-30', 'this day does not exist'],
  ['2026-02-29T00:00:00Z', 'this day does not exist'],
  ['2026-13-01', 'this day does not exist'],
  ['April 31, 2026', 'this day does not exist'],
  ['01.02.2026', 'ambiguous: write 2026-02-01 or 2026-01-02'],
  ['1/2/2026 10:00', 'ambiguous'],
  ...['24.11.2026', '01.02.26', '2026-11-24T25:00:00Z', '2026-11-24 6:00 CET', 'release 1', 'last 2026', ''].map(
    (text) => [text, 'must be a day such as'],
  ),
])('%j is refused: %s', (text, said) => {
  expect(parseTime(text)).toEqual({ problem: expect.stringContaining(said) });
});

const nowMs = Date.parse('2026-11-24T12:00:00Z');

test.each([
  ['2026-11-20', '2026-11-20T00:00:00Z', '2026-11-20T23:59:59.999Z'],
  ['2026-02', '2026-02-01T00:00:00Z', '2026-02-28T23:59:59.999Z'],
  ['2026-11-20T00:00:00Z', '2026-11-20T00:00:00Z', '2026-11-20T00:00:00Z'],
  ['1d1h30m', '2026-11-23T10:30:00Z', '2026-11-23T10:30:00Z'],
  ['3600', '2026-11-24T11:00:00Z', '2026-11-24T11:00:00Z'],
])('--since and --until %s are from %s to %s', (text, first, last) => {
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
