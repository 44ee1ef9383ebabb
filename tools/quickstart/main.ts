/** `npm run quickstart [-- --exit --four-companies]`: the story of the README with the real commands. Each step is checked. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { stopPlayground } from '../playground/playground.ts';
import { committeeStory } from './committee-story.ts';
import { companyStory } from './company-story.ts';
import { Stage } from './stage.ts';

const { values } = parseArgs({ options: { exit: { type: 'boolean' }, 'four-companies': { type: 'boolean' } } });
const story = values['four-companies'] === true ? committeeStory : companyStory;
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
writeFileSync(environmentFile, ENVIRONMENT);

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

const tryNext = `
== Next steps (everything runs until you press Ctrl-C)
. ${environmentFile}   # in another terminal
${story.tryNext}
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
let offer = '';
try {
  stage.say(
    'Real commands and their output; ... marks omitted lines. Where the plugin asks before it signs, this script says yes.',
  );
  const onReady = (): void => void (stage.figures['readyToStartMs'] = Math.round(performance.now() - startedMs));
  const setting = { dir, environmentFile, progress, onReady };
  await story.play(stage, setting);
  if (!values.exit) offer = (await story.offer?.(setting)) ?? '';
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
if (stay) process.stdout.write(tryNext + offer);
else await stop(!ok);
process.stdout.write(`\n${JSON.stringify({ ok, steps: stage.steps, figures: stage.figures })}\n`);
if (stay) {
  stayed = true;
  progress('running; Ctrl-C stops everything');
  setInterval(() => {}, 60_000);
} else process.exit(ok ? 0 : 1);
