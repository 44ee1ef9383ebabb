import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { runCommand, succeeded } from '../../../tools/playground/run-command.ts';
import { proposalIn } from '../harness/committee.ts';
import { withCompany } from '../harness/with-playground.ts';
import { FORK, HEAD, MERGED, MockForge, PROJECT } from './mock-forge.ts';
import { preparePipeline } from './pipeline.ts';
import { EXAMPLE, WORKFLOW } from './repository.ts';

const LONG = { timeout: 400_000 };
let secrets: Record<string, string>;
const world = withCompany({ steady: true }, async (started) => {
  secrets = await preparePipeline(started);
});

/** The jobs have no kubeconfig. They log in with the forge's token, which here is one that the API server accepts. */
async function pullRequestOn(kind: 'github' | 'gitlab', name: string) {
  const { playground } = world;
  const { CHAIN_KUBECONFIG = '', ...others } = secrets;
  const { token } = (parse(CHAIN_KUBECONFIG) as { users: [{ user: { token: string } }] }).users[0].user;
  const forge = new MockForge(kind, token);
  await forge.start();
  onTestFinished(() => forge.stop());
  const cwd = mkdtempSync(join(playground.dir, 'job-'));
  symlinkSync(EXAMPLE, join(cwd, 'ci'));
  mkdirSync(join(cwd, 'release'));
  const rendering = join(cwd, 'release', 'current.yaml');
  writeFileSync(rendering, JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } }));
  writeFileSync(join(cwd, 'template'), CHAIN_KUBECONFIG.replace(token, '@token@'));
  const env = {
    ...others,
    PATH: playground.env['PATH'] ?? '',
    HOME: cwd,
    FORGE: kind,
    FORGE_API: forge.url,
    FORGE_TOKEN: 'token',
    FORGE_LOGIN: 'bot',
    BASE_BRANCH: 'main',
    PULL_REQUEST: '1',
    COMMIT: HEAD,
    PROPOSE_FLAGS: '--namespace shop',
    APPLIER: WORKFLOW.env['APPLIER'] ?? '',
    CLUSTER_LOGIN: 'sed "s/@token@/$(cat "$OIDC_TOKEN_FILE")/" template >"$KUBECONFIG"',
    OIDC_AUDIENCE: 'cloud',
    ...(kind === 'gitlab'
      ? { OIDC_TOKEN: token }
      : { ACTIONS_ID_TOKEN_REQUEST_URL: `${forge.url}/oidc?v=2`, ACTIONS_ID_TOKEN_REQUEST_TOKEN: 'job' }),
  };
  const shell = (script: string) => runCommand('bash', ['-ec', script], { cwd, env, timeoutMs: 180_000 });
  const job = async (command: string, variables = '') =>
    succeeded([command], await shell(`${variables} ci/pull-request.sh ${command}`)).stdout;
  return { forge, rendering, shell, job };
}

test('on GitHub, an idle pull request gets neither a job nor another status', LONG, async () => {
  const { forge, job } = await pullRequestOn('github', 'tea');
  const list = () => job('list', 'CHAIN_KEY=');
  const id = proposalIn(await job('refresh'));
  expect(await list()).toBe('');
  await world.committee.approve(id, ['bob', 'carol']);
  expect(await list()).toBe('1\n');
  for (let times = 0; times < 2; times += 1) await job('refresh', 'CHAIN_MODE=check');
  expect([await list(), forge.statuses.map(({ state }) => state)]).toEqual(['', ['pending', 'success']]);
});

test('a schedule repeats a refresh that could not log in, but not one without a rendering', LONG, async () => {
  const { forge, rendering, shell, job } = await pullRequestOn('github', 'milk');
  expect((await shell('CLUSTER_LOGIN=false ci/pull-request.sh refresh')).code).toBe(1);
  expect(await job('list')).toBe('1\n');
  rmSync(rendering);
  expect((await shell('ci/pull-request.sh refresh')).code).toBe(1);
  expect(await job('list')).toBe('');
  expect(forge.statuses).toMatchObject([{ state: 'failure' }]);
});

test('only the comment of somebody who may write starts a refresh', async () => {
  const { job } = await pullRequestOn('github', 'sugar');
  expect(await job('resolve', 'COMMENTER=bob')).toBe(`COMMIT=${HEAD}\n`);
  for (const user of ['mallory', 'unknown'])
    await expect(job('resolve', `COMMENTER=${user}`)).rejects.toThrow('who may write');
});

test('on GitLab, each kind of pipeline gets one status, and the schedule passes inputs', LONG, async () => {
  const { forge, shell, job } = await pullRequestOn('gitlab', 'cake');
  const [, jobs] = parseAllDocuments(readFileSync(join(EXAMPLE, 'gitlab.yaml'), 'utf8'));
  const { script } = (jobs!.toJS() as { 'chain-schedule': { script: string[] } })['chain-schedule'];
  const schedule = async () => succeeded(script, await shell(script.join('\n')));
  for (let times = 0; times < 2; times += 1) await job('refresh');
  await schedule();
  expect(forge.started).toEqual([]);
  forge.pipeline = { id: 8, project_id: PROJECT, sha: MERGED };
  await schedule();
  expect(forge.started).toEqual([{ 'pull-request': '1', mode: 'check' }]);
  await job('refresh');
  expect(forge.statuses.splice(0)).toMatchObject([
    { sha: HEAD, pipeline_id: 7 },
    { sha: MERGED, pipeline_id: 8 },
  ]);
  forge.pipeline = { id: 9, project_id: FORK, sha: HEAD };
  await job('refresh');
  expect(forge.statuses).toMatchObject([{ sha: HEAD, ref: 'refs/merge-requests/1/head' }]);
});
