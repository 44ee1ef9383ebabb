import { join } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { cleanUp } from '../fake-terminal.ts';
import { Audited } from '../report/quarter.ts';

cleanUp();
afterEach(() => vi.unstubAllEnvs());

test('audit reads a time without a zone on the clock of the user', async () => {
  vi.stubEnv('TZ', 'America/New_York');
  const audited = Audited.found();
  audited.change('prod-web');
  const now = Temporal.Instant.fromEpochMilliseconds(audited.chain.nowMs).toZonedDateTimeISO('America/New_York');
  const clock = (hours: number): string => now.add({ hours }).toPlainDateTime().toString({ smallestUnit: 'minute' });
  const { out } = await audited.world.run('audit', '-n=prod-web', `--since=${clock(-1)}`, `--until=${clock(1)}`);
  expect(out).toContain('deployments');
});

test('each search names its period on standard error', async () => {
  vi.stubEnv('TZ', 'America/New_York');
  const { world } = Audited.found();
  const folder = join(world.home, 'export');
  const begins = 'note: the period begins on Wed 2025-01-01 00:00:00 -05:00 America/New_York';
  for (const command of [
    ['audit'],
    ['report'],
    ['feed'],
    ['export', '--out', folder],
    ['verify', '--bundle', folder],
  ]) {
    const { out, err } = await world.run(...command, '--since=2025-01-01');
    expect(err, command[0]).toContain(`${begins}\n`);
    expect(out).not.toContain('note:');
  }
  expect((await world.run('audit', '--since=2025-01-01', '--until=2025-06-30')).err).toContain(
    `${begins},\n      and ends on Mon 2025-06-30 23:59:59 -04:00 America/New_York\n`,
  );
  expect((await world.run('audit')).err).not.toContain('the period');
});
