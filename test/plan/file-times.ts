import type { Reporter, TestModule } from 'vitest/node';

/** Vitest has already printed the time of quicker files, and hundreds of them would bury the slow ones. */
const LISTED_MS_MIN = 5_000;

/** Includes the imports and the start of a playground, which vitest's JSON report leaves out. */
function durationMsOf(file: TestModule): number {
  const { prepareDuration, setupDuration, collectDuration, duration } = file.diagnostic();
  return prepareDuration + setupDuration + collectDuration + duration;
}

const row = (durationMs: number, what: string): string => `${(durationMs / 1_000).toFixed(0).padStart(6)} s  ${what}`;

/** Ends a batch with the time of its files, slowest first, so that a maintainer can see what `.ci/run` pays for. */
export default class FileTimes implements Reporter {
  onTestRunEnd(files: readonly TestModule[]): void {
    const times = files
      .map((file) => ({ path: file.relativeModuleId, durationMs: durationMsOf(file) }))
      .sort((a, b) => b.durationMs - a.durationMs);
    const quick = times.filter(({ durationMs }) => durationMs < LISTED_MS_MIN);
    for (const { path, durationMs } of times.slice(0, times.length - quick.length)) console.log(row(durationMs, path));
    const quickMs = quick.reduce((sum, { durationMs }) => sum + durationMs, 0);
    if (quick.length > 0) console.log(row(quickMs, `the quicker files together (${quick.length})`));
  }
}
