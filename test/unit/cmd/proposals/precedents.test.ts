import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { identityOf } from '../../../../cmd/kubectl-chain/core/chain/identity.ts';
import { withSession } from '../../../../cmd/kubectl-chain/core/chain/session.ts';
import { roleOf } from '../../../../src/review/objects/content-review.ts';
import { ofCronJob } from '../../../../src/review/objects/precedents.ts';
import { FakeNode, FakeTransport } from '../../client/fake-node.ts';
import { GovernedObject } from '../../modules/admission/results/governed-object.ts';
import { SPEC } from '../../modules/admission/results/results.ts';
import { reportBypass } from '../../modules/admission/rights/company.ts';
import { baselineReport, baseOf } from '../../modules/baselines/reports.ts';
import { cleanUp, keyFile, newWorld, pin, terminalOf } from '../fake-terminal.ts';
import { sourcesOf } from '../../../../cmd/kubectl-chain/core/proposals/sources.ts';

cleanUp();

test.each([
  ['around the gate', (cronJob: GovernedObject) => reportBypass(cronJob.put({ image: 'other' }))],
  ['by an exempt user', (cronJob: GovernedObject) => cronJob.control({ image: 'other' })],
])('P1 an adopted CronJob is the precedent of its runs only until it is written %s', async (_, write) => {
  const kind = { group: 'batch', resource: 'cronjobs' };
  const cronJob = new GovernedObject({ kind, spec: { ...SPEC, baseline: 'adopt' } }).put({ image: 'v1' });
  const { chain, name, uid } = cronJob;
  const adopted = cronJob.change(cronJob.live, cronJob.live);
  for (const org of ['beta', 'gamma']) chain.run(baselineReport(chain, org, [baseOf(adopted)]));

  const world = newWorld();
  world.transport = new FakeTransport().add('https://a.example', new FakeNode(chain));
  world.nowMs = () => chain.nowMs;
  world.kubectl = () => ({ code: 0, stdout: Buffer.from(JSON.stringify({ metadata: { uid } })), stderr: '' });
  pin(world, chain, ['https://a.example']);
  const kubeconfig = join(world.home, 'kubeconfig');
  const contexts = [{ name: 'prod', context: { cluster: 'prod' } }];
  const clusters = [{ name: 'prod', cluster: { server: 'https://prod.example' } }];
  writeFileSync(kubeconfig, JSON.stringify({ 'current-context': 'prod', contexts, clusters }));

  const job = { metadata: { ownerReferences: [{ kind: 'CronJob', name, uid }] } };
  const precedent = () =>
    withSession(terminalOf(world), { kubeconfig }, async (session) => {
      const identity = await identityOf(session, { key: keyFile(world, 'ann of beta') });
      return ofCronJob(sourcesOf(session), identity, { ...adopted.attributes, resource: 'jobs', name: 'now' }, job);
    });
  expect((await precedent())?.title).toBe('the template of cronjob prod-web/web, as in your kube context');
  write(cronJob);
  expect(await precedent()).toBeUndefined();
});

test.each([
  ['result', 'hook'],
  ['diff', undefined],
] as const)('P1 with the approval scope %s, the deletion of a stated hook has the role %s', (binding, role) => {
  const job = new GovernedObject({ kind: { group: 'batch', resource: 'jobs' } }).put({ image: 'v1' });
  const stated = job.change({ image: 'v1', hook: 'pre-upgrade' }, null);
  // This scope does not bind the old object, so the approval also deletes a Job that is no hook.
  expect(stated.digest.diff).toBe(job.change(job.live, null).digest.diff);
  expect(roleOf({ change: { ...stated, binding } })).toBe(role);
});
