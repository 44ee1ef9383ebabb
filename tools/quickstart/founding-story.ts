import { installArguments } from '../playground/hooks.ts';
import { playgroundLayout } from '../playground/layout.ts';
import { NODE } from '../playground/paths.ts';
import { startNodesFirst, type EarlyPlayground, type Playground } from '../playground/playground.ts';
import { mustRun, type Runner } from '../playground/run-command.ts';
import { writeManifests } from './manifests.ts';
import type { Stage } from './stage.ts';

export interface RecordJson {
  readonly index: number;
  readonly actor: string;
  readonly decision: string;
  readonly namespace: string;
  readonly name: string;
  readonly operation: string;
  readonly proposal: number | null;
  readonly witnesses: readonly { readonly org: string }[];
  readonly persisted: boolean | null;
}

export interface ListJson<T> {
  readonly provenComplete?: boolean;
  readonly items: readonly T[];
}

/** Step 1. The playground runs the commands. They are shown here as each organisation would type them. */
export async function foundingStep(stage: Stage, dir: string, say: (line: string) => void): Promise<EarlyPlayground> {
  const shown: { line: string; output: string }[] = [];
  const { chainNode, kubectlChain } = playgroundLayout(dir);
  const programs: Readonly<Record<string, string>> = { [chainNode]: 'chain-node', [kubectlChain]: 'kubectl chain' };
  const run: Runner = async (command, args) => {
    const result = await mustRun(command, args);
    const [program = '', ...rest] = args;
    const words = [programs[program] ?? program, ...rest].map((word) => word.replaceAll(`${dir}/`, ''));
    shown.push({ line: words.join(' '), output: result.shown.replaceAll(`${dir}/`, '') });
    return result;
  };
  const early = await startNodesFirst({ dir, run, onProgress: say, cluster: { mayDownload: true } });
  const { env, state } = early.chain;
  writeManifests(dir);
  // kubectl may still have to be built. For `kubectl chain` it only starts the plugin.
  stage.use({ env, cwd: dir, commands: { kubectl: ['/bin/sh', '-c', 'exec kubectl-chain "$@"'] } });

  const orgs = state.nodes.map(({ org }) => org);
  stage.say('Each organisation generates the keys of its member and its node, in its own folder:');
  for (const { line, output } of shown.filter((one) => one.line.includes('--org alpha'))) stage.show(line, output);
  stage.say(
    `... and the same for ${orgs.slice(1).join(', ')}. They exchange their signed descriptors, and each creates the genesis:`,
  );
  const geneses = shown
    .filter(({ line }) => line.startsWith('chain-node genesis'))
    .toSorted((a, b) => (a.line < b.line ? -1 : 1));
  for (const { line, output } of geneses) stage.show(line, output);
  stage.expect(
    'all four organisations have the same genesis',
    geneses.length === 4 && new Set(geneses.map(({ output }) => output)).size === 1,
  );

  stage.say('Four nodes are running, each with only its own keys. The client trusts the genesis hash, but no node:');
  await stage.run('kubectl chain trust list -o name', { stdout: [/playground/] });
  await stage.run('kubectl chain status --wait-for=healthy --timeout=60s', {
    stdout: [/healthy/, ...orgs.map((org) => new RegExp(org))],
  });
  const status = await stage.ask<{ health: string; nodes: readonly { ready: boolean }[] }>(
    'kubectl chain status --wait-for=healthy --timeout=60s -o json',
  );
  stage.expect(
    'four nodes are ready',
    status.health === 'healthy' && status.nodes.filter(({ ready }) => ready).length === 4,
  );
  return early;
}

/** Step 4. */
export async function recordingStep(stage: Stage, playground: Playground): Promise<void> {
  const { state, layout, env, cluster } = playground;
  stage.use({ env, cwd: layout.dir, commands: { kubectl: [cluster.kubectl], 'chain-node': [NODE, layout.chainNode] } });
  stage.say('Two groups of organisations serve one webhook each. Both must admit every change:');
  const install = installArguments(layout, state).map((word) => word.replaceAll(`${layout.dir}/`, ''));
  await stage.run(`kubectl ${install.join(' ')}`, { stdout: [/validatingwebhookconfiguration.*kubectl-chain/] });
  await playground.waitUntilHooked();
  stage.expect('the API server calls both hooks', true);

  await stage.run('kubectl create namespace dev', { stdout: [/namespace\/dev created/] });
  const applied = await stage.run('kubectl apply -f settings.yaml --context alice', { stdout: [/settings created/] });
  stage.figures['applyWithoutPolicyMs'] = applied.ms;
  stage.say('When kubectl returns, a quorum has already recorded the change:');
  await stage.run('kubectl chain audit -n dev', { stdout: [/alice.*CREATE.*settings.*ADMITTED/] });
  const { items } = await stage.ask<ListJson<RecordJson>>('kubectl chain audit -n dev -o json');
  const record = items.find(({ name }) => name === 'settings');
  const groups = new Set(record?.witnesses.map(({ org }) => state.hooks.find(({ orgs }) => orgs.includes(org))?.name));
  stage.expect(
    'an organisation of each group confirmed the change',
    record?.witnesses.length === 2 && groups.size === 2,
  );
}
