/** `npm run quickstart [-- --exit]`: the story of the README with the real commands. Each step is checked. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { stopPlayground, type EarlyPlayground, type Playground } from '../playground/playground.ts';
import { evidenceStep, killStep } from './failure-story.ts';
import { foundingStep, recordingStep } from './founding-story.ts';
import { reviewStep } from './review-story.ts';
import { Stage } from './stage.ts';
import { exactStep, policyStep, refusalStep, voteStep } from './voting-story.ts';

const { values } = parseArgs({ options: { exit: { type: 'boolean', default: false } } });
const startedMs = performance.now();
const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-quickstart-'));

/** For a shell that the user opens. */
const ENVIRONMENT = `cd ${dir}
export PATH=${dir}/bin:$PATH
export KUBECONFIG=${dir}/cluster/kubeconfig
export KUBECTL_CHAIN_HOME=${dir}/chain
export KUBECTL_CHAIN_PASSPHRASE_FILE=${dir}/passphrase
`;
const environmentFile = join(dir, 'env.sh');
/** An API server that does not have to be built is ready by then. */
const NOTICE_AFTER_MS = 3_000;

function progress(line: string): void {
  process.stderr.write(`${((performance.now() - startedMs) / 1000).toFixed(1).padStart(6)} s  ${line}\n`);
}

let stopping: Promise<void> | undefined;
/** Ends everything. Keeps the directory if somebody may want to read its logs. */
function stop(keepFolder: boolean): Promise<void> {
  stopping ??= stopPlayground(dir).then(() => {
    if (!keepFolder) rmSync(dir, { recursive: true, force: true });
  });
  return stopping;
}

/** False while commands are shown, so that messages about the build do not appear between them. */
let isBuildShown = true;

/** The API server, started together with the chain. Prints the reason for a wait unless it is short. */
async function untilClusterRuns({ whole }: EarlyPlayground): Promise<Playground> {
  const notice = setTimeout(() => {
    stage.say(`The rest needs a real API server. Without micromamba, mamba or conda, it is compiled once, which takes minutes.
Meanwhile, in another terminal: . ${environmentFile} && kubectl-chain audit -A`);
    isBuildShown = true;
  }, NOTICE_AFTER_MS);
  return whole.finally(() => clearTimeout(notice));
}

async function play(stage: Stage): Promise<void> {
  stage.say(
    'Real commands and their output; ... marks omitted lines. Where the plugin asks before it signs, this script says yes.',
  );
  const early = await stage.step('Four organisations create a chain', () =>
    foundingStep(stage, dir, (line) => isBuildShown && progress(line)),
  );
  isBuildShown = false;
  writeFileSync(environmentFile, ENVIRONMENT);
  early.whole.then(
    () => (stage.figures['readyToStartMs'] = Math.round(performance.now() - startedMs)),
    () => {},
  );
  await stage.step('The organisations vote for a policy', () => policyStep(stage));
  // If there is already an API server, it calls the webhooks itself.
  if (stage.figures['readyToStartMs'] === undefined)
    await stage.step('A change is refused, and admitted after votes', () => reviewStep(stage, early.chain));
  const playground = await untilClusterRuns(early);
  await stage.step('Every change is recorded before it is admitted', () => recordingStep(stage, playground));
  const proposal = await stage.step('A change that a policy matches is refused', () => refusalStep(stage));
  await stage.step('The other organisations review the change and vote', () => voteStep(stage, proposal));
  await stage.step('The approved change is admitted, once', () => exactStep(stage, proposal));
  await stage.step('Nodes fail and recover', () => killStep(stage, playground));
  await stage.step('The audit log proves who did what; damage and lies are detected', () =>
    evidenceStep(stage, playground),
  );
}

const tryNext = `
== Next steps (everything runs until you press Ctrl-C)
. ${environmentFile}   # in another terminal
kubectl chain audit -A                                  # everything that happened
kubectl scale deployment/web -n prod-shop --replicas=3  # refused: the message says who must vote
kubectl chain propose change -f web.yaml --key alice    # propose a change before you apply it
kubectl chain approve ID --key bob                      # members: alice, bob, carol, dave
`;

let isInterrupted = false;
for (const [signal, code] of [
  ['SIGINT', 130],
  ['SIGTERM', 143],
  ['SIGHUP', 129],
] as const) {
  // A Ctrl-C arrives twice: from the terminal, and from the process that started this one.
  process.on(signal, () => {
    if (!isInterrupted) progress('stopping');
    isInterrupted = true;
    void stop(false).finally(() => process.exit(stayed ? 0 : code));
  });
}

let stayed = false;
const stage = new Stage((text) => process.stdout.write(text));
let ok = false;
try {
  await play(stage);
  ok = true;
} catch (error) {
  // The handler of the signal ends the process.
  if (isInterrupted) await new Promise<never>(() => {});
  process.stderr.write(
    `\nThe quickstart failed: ${error instanceof Error ? error.message : String(error)}\nLogs: ${dir}\n`,
  );
}
stage.figures['totalMs'] = Math.round(performance.now() - startedMs);
const stay = ok && !values.exit;
if (stay) process.stdout.write(tryNext);
else await stop(!ok);
process.stdout.write(`\n${JSON.stringify({ ok, steps: stage.steps, figures: stage.figures })}\n`);
if (stay) {
  stayed = true;
  progress('running; Ctrl-C stops everything');
  setInterval(() => {}, 60_000);
} else process.exit(ok ? 0 : 1);
