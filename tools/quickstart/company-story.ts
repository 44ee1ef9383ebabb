/** The story of the README: Alice, Bob and Carol of one company, and their namespace shop. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { attachPlayground, startPlayground, type Playground } from '../playground/playground.ts';
import type { ListJson, RecordJson } from './founding-story.ts';
import { deployment } from './manifests.ts';
import { offerPasskeyVote } from './page-story.ts';
import type { Stage } from './stage.ts';
import type { Setting, Story } from './story.ts';

const POLL_INTERVAL_MS = 300;
const HEALTHY = 'kubectl chain status --wait-for=healthy --timeout=60s';

const as = (person: string): string => `--context ${person} --key ${person}`;

export const companyStory: Story = {
  async play(stage, setting) {
    const playground = await stage.step('One company protects the namespace shop', () => install(stage, setting));
    await stage.step('Alice proposes a new image, and Bob approves it', () => release(stage, setting.dir));
    await stage.step('Alone she gets no further, although she is cluster-admin', () => refusal(stage));
    await stage.step('The log shows who changed what, who approved, and why', () => history(stage));
    await stage.step('Stopping the node is no way around the votes', () => outage(stage, playground));
  },
  tryNext: `kubectl chain status                                             # what is governed, what waits
kubectl chain vote --context carol --key carol                   # members: alice, bob, carol
kubectl scale deployment/web -n shop --replicas=3 --context bob  # refused, with the next step
kubectl chain audit -n shop                                      # everything that happened`,
  async offer({ dir, progress }) {
    progress('starting the voting page');
    return offerPasskeyVote(await attachPlayground(dir), progress);
  },
};

async function install(stage: Stage, { dir, progress, onReady }: Setting): Promise<Playground> {
  const playground = await startPlayground({
    dir,
    company: { onCall: ['bob'] },
    cluster: { mayDownload: true },
    onProgress: progress,
  });
  onReady();
  stage.use({ env: playground.env, cwd: dir, commands: { kubectl: [playground.cluster.kubectl] } });
  await stage.check(HEALTHY);
  const free = await stage.check('kubectl create configmap notes -n default --context alice');
  stage.figures['applyWithoutPolicyMs'] = free.ms;
  writeFileSync(join(dir, 'web.yaml'), deployment('nginx:1.27', 'shop'));
  await stage.check(`kubectl chain propose change -f web.yaml --reason SHOP-1 ${as('carol')}`, { asks: true });
  for (const person of ['carol', 'bob']) await stage.check(`kubectl chain approve 1 ${as(person)}`, { asks: true });
  await stage.check('kubectl chain wait 1 --for=approved');
  stage.figures['applyApprovedMs'] = (await stage.check('kubectl apply -f web.yaml --context carol')).ms;
  await stage.check('kubectl chain wait 1 --for=executed');
  stage.conclude('a real API server and one node run; a change in shop needs 2 of alice, bob, carol');
  stage.say('--context chooses the Kubernetes user, and --key who signs.');
  return playground;
}

async function release(stage: Stage, dir: string): Promise<void> {
  writeFileSync(join(dir, 'web.yaml'), deployment('nginx:1.28', 'shop'));
  const propose = `kubectl chain propose change -f web.yaml --reason SHOP-7 --apply ${as('alice')}`;
  const waiting = stage.check(propose, { asks: true, stdout: [/shop\/web applied/] });
  const review = async (): Promise<void> => {
    let progress = '';
    while (!progress.startsWith('1 of 2')) {
      await Promise.race([waiting, sleep(POLL_INTERVAL_MS)]);
      const { items } = await stage.ask<ListJson<{ progress: string }>>('kubectl chain proposals --state open -o json');
      progress = items[0]?.progress ?? '';
    }
    stage.show(propose, `...\nproposal/2: ${progress}`);
    await stage.run(`kubectl chain approve 2 ${as('bob')}`, { asks: true, stderr: [/nginx:1\.27 -> nginx:1\.28/] });
  };
  await Promise.all([waiting, review()]);
  await stage.check('kubectl get deployment/web -n shop -o wide', { stdout: [/nginx:1\.28/] });
  await stage.check('kubectl chain wait 2 --for=executed');
  stage.conclude("Alice's waiting command has applied the change");
}

async function refusal(stage: Stage): Promise<void> {
  await stage.run('kubectl set image deployment/web web=nginx:1.29 -n shop --context alice', {
    code: 1,
    stderr: [/GOVERNANCE_VOTES_REQUIRED/, /kubectl chain approve 3/],
  });
}

async function history(stage: Stage): Promise<void> {
  await stage.run('kubectl chain audit deployment/web -n shop --diff --limit 2 --key carol', {
    shows: /^(?!note: )/,
    stdout: [/refused/, /alice, bob.*SHOP-7/],
  });
  const { items } = await stage.ask<ListJson<RecordJson>>('kubectl chain audit deployment/web -n shop -o json');
  const record = items.find(({ decision }) => decision === 'ADMITTED');
  await stage.check(`kubectl chain export ${record?.index} --key carol --out evidence`);
  await stage.check('kubectl chain verify --bundle evidence --offline', { stdout: [/MATCH/] });
  stage.conclude('an export of the change and its votes verifies offline, without trusting the node');
}

async function outage(stage: Stage, playground: Playground): Promise<void> {
  await playground.kill(0);
  const free = await stage.check('kubectl create configmap menu -n default --context alice');
  stage.figures['admittedAfterKillMs'] = free.ms;
  const refused = await stage.check('kubectl create configmap menu -n shop --context alice', {
    code: 1,
    stderr: [/failed calling webhook/],
  });
  stage.figures['refusedWithoutQuorumMs'] = refused.ms;
  stage.conclude('after kill -9 of the node, a change in shop was refused, and one elsewhere passed');
  const restartedMs = performance.now();
  await playground.startNode(0);
  await stage.check(HEALTHY);
  stage.figures['healthyAfterRestartMs'] = Math.round(performance.now() - restartedMs);
  stage.conclude('the node is back');
}
