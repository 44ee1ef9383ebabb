import { installArguments } from '../playground/hooks.ts';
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

/** Step 1. The playground runs the commands of each organisation. */
export async function foundingStep(stage: Stage, dir: string, say: (line: string) => void): Promise<EarlyPlayground> {
  const geneses: string[] = [];
  const run: Runner = async (command, args) => {
    const result = await mustRun(command, args);
    if (args[1] === 'genesis') geneses.push(result.shown);
    return result;
  };
  const early = await startNodesFirst({ dir, run, onProgress: say, cluster: { mayDownload: true } });
  const { env, state } = early.chain;
  writeManifests(dir);
  // kubectl may still have to be built. For `kubectl chain` it only starts the plugin.
  stage.use({ env, cwd: dir, commands: { kubectl: ['/bin/sh', '-c', 'exec kubectl-chain "$@"'] } });

  const orgs = state.nodes.map(({ org }) => org);
  stage.expect('all four organisations have the same genesis', geneses.length === 4 && new Set(geneses).size === 1);
  await stage.check('kubectl chain trust list -o name', { stdout: [/playground/] });
  const status = await stage.ask<{ health: string; nodes: readonly { ready: boolean }[] }>(
    'kubectl chain status --wait-for=healthy --timeout=60s -o json',
  );
  stage.expect(
    'four nodes are ready',
    status.health === 'healthy' && status.nodes.filter(({ ready }) => ready).length === 4,
  );
  stage.conclude(`each of ${orgs.join(', ')} runs a node with its own keys`);
  return early;
}

/** Step 4. */
export async function recordingStep(stage: Stage, playground: Playground): Promise<void> {
  const { state, layout, env, cluster } = playground;
  stage.use({ env, cwd: layout.dir, commands: { kubectl: [cluster.kubectl], 'chain-node': [NODE, layout.chainNode] } });
  const install = installArguments(layout, state).map((word) => word.replaceAll(`${layout.dir}/`, ''));
  await stage.check(`kubectl ${install.join(' ')}`, { stdout: [/validatingwebhookconfiguration.*kubectl-chain/] });
  await playground.waitUntilHooked();

  await stage.check('kubectl create namespace dev', { stdout: [/namespace\/dev created/] });
  const applied = await stage.run('kubectl apply -f settings.yaml --context alice', { stdout: [/settings created/] });
  stage.figures['applyWithoutPolicyMs'] = applied.ms;
  await stage.check('kubectl chain audit -n dev', { stdout: [/alice.*CREATE.*settings.*ADMITTED/] });
  const { items } = await stage.ask<ListJson<RecordJson>>('kubectl chain audit -n dev -o json');
  const record = items.find(({ name }) => name === 'settings');
  const groups = new Set(record?.witnesses.map(({ org }) => state.hooks.find(({ orgs }) => orgs.includes(org))?.name));
  stage.expect(
    'an organisation of each group confirmed the change',
    record?.witnesses.length === 2 && groups.size === 2,
  );
  stage.conclude('when kubectl returned, two organisations had witnessed the change, and a quorum had recorded it');
}
