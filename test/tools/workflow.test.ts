import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { ensurePackage } from '../../tools/control-plane/conda.ts';
import { ROOT } from '../../tools/playground/paths.ts';
import { runCommand } from '../../tools/playground/run-command.ts';

const WORKFLOW = '.github/workflows/ci.yaml';

interface Job {
  readonly if?: string;
  readonly needs?: string | readonly string[];
  readonly 'runs-on': string | readonly string[];
  readonly permissions?: object;
}

const { jobs } = parse(readFileSync(join(ROOT, WORKFLOW), 'utf8')) as { jobs: Record<string, Job> };

test('no pull request runs on the self-hosted runner', () => {
  for (const job of Object.values(jobs).filter((each) => each['runs-on'].includes('self-hosted')))
    expect(job.if).toBe("github.event_name != 'pull_request'");
});

test('only the job that publishes gets more permissions, and it waits for all others', () => {
  const withNeeded = (name: string): string[] => [name, ...[jobs[name]?.needs ?? []].flat().flatMap(withNeeded)];
  expect(Object.keys(jobs).filter((name) => jobs[name]?.permissions !== undefined)).toEqual(['publish']);
  expect(new Set(withNeeded('publish'))).toEqual(new Set(Object.keys(jobs)));
});

test('actionlint accepts the workflow', async () => {
  const actionlint = join(await ensurePackage('actionlint', '1.7.12'), 'bin', 'actionlint');
  const linted = await runCommand(actionlint, [WORKFLOW], { cwd: ROOT });
  expect(linted).toMatchObject({ code: 0, shown: '' });
});
