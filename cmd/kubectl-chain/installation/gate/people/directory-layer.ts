import { warning } from '../../../../../src/client/problems/problem.ts';
import { timeOf } from '../../../../../src/client/time-text.ts';
import { isDirectory } from '../../../../../src/governance/members/leavers.ts';
import { command, moment, named, say } from '../../../../../src/text/sentence.ts';
import type { Organisation } from '../../../../../src/types/chain.ts';
import { withProblems, type Layer } from '../layer.ts';

/** A daily job may fail once. */
const SILENCE_MS_MAX = 2 * 86_400_000;

/** Whether the job that freezes leavers still runs. The layer is absent if no organisation has a key for one. */
export function directoryLayers(orgs: readonly Organisation[], nowMs: number): readonly Layer[] {
  const withJob = orgs.filter(({ members }) => members.some(isDirectory));
  if (withJob.length === 0) return [];
  const problems = withJob.flatMap(({ name, directoryRanMs }) => {
    if (directoryRanMs !== undefined && nowMs <= directoryRanMs + SILENCE_MS_MAX) return [];
    const whose = orgs.length === 1 ? '' : say` of ${named(name)}`;
    const since = directoryRanMs === undefined ? 'yet' : say`since ${moment(timeOf(directoryRanMs))}`;
    const text = say`the members${whose} have not been compared with the directory ${since}, so a leaver keeps the vote`;
    return [warning('directory-silent', text, say`Check the job that runs ${command('kubectl chain members sync')}`)];
  });
  const layer = { layer: 'leavers', required: false, notCovered: 'members whom the job names as not checked' };
  if (problems.length > 0) return [{ ...layer, ...withProblems(problems), summary: 'the daily job does not run' }];
  return [{ ...layer, state: 'ok', found: 'a job compares the members with the directory' }];
}
