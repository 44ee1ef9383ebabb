import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { textAt } from '../../../../src/change/json.ts';
import { ChainError, isChainError } from '../../../../src/errors/chain-error.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { kubeContext } from '../../core/cluster/kubeconfig.ts';
import { asList, nameOf } from '../../../../src/review/cluster/objects.ts';
import { DEFAULT_GATE_NAME } from '../../../../src/review/cluster/configurations.ts';
import { defaultImage } from '../founding/layout.ts';
import { install } from '../gate/install.ts';
import { addTrust } from '../../keys/trust.ts';
import { hookHost } from '../node/objects/parts.ts';
import { isOpenShift } from '../node/plan.ts';
import type { GlobalOptions } from '../../core/output/options.ts';
import { confirm } from '../../core/terminal/confirm.ts';
import { homeFolder, readIfExists, writePrivately } from '../../core/terminal/home.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { withoutOutput } from '../founding/prepare.ts';
import { runDemo } from './demo.ts';
import { createKeysAndGenesis } from './keys-and-genesis.ts';
import { DEMO_NAMESPACE, hooks, keyFiles, keyName, organisations, trialIn, type Trial } from './layout.ts';
import { namespaceManifest, networkManifests, nodeManifests } from './manifests.ts';
import { checkCluster } from './preconditions.ts';
import { untilNodesReady } from './readiness.ts';
import { removeFromCluster, removeFromHome } from './removal.ts';

export interface TrialOptions extends GlobalOptions {
  readonly guard?: readonly string[];
  readonly namespace: string;
  readonly image?: string;
  readonly storageClass?: string;
  readonly delete?: boolean;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

/** Starts a chain of four in the user's own cluster, which protects only a few namespaces; or deletes it. */
export async function trial(terminal: Terminal, options: TrialOptions): Promise<void> {
  if (!/^[a-z0-9]([-a-z0-9]{0,40}[a-z0-9])?$/.test(options.namespace))
    throw usageError(`--namespace ${options.namespace}: must be an RFC 1123 label`);
  const chosen = trialIn(homeFolder(terminal.env), options.namespace);
  return options.delete === true ? deleteTrial(terminal, chosen, options) : startTrial(terminal, chosen, options);
}

async function startTrial(terminal: Terminal, chosen: Trial, options: TrialOptions): Promise<void> {
  const { name: context } = kubeContext(terminal.env, options);
  const { guard = [], storageClass, image = defaultImage } = options;
  const guarded = guard.length === 0 ? [DEMO_NAMESPACE] : guard;
  const kube = new KubeApi(terminal, options);
  const user = await currentUser(terminal, options, context);
  await checkCluster(kube, chosen, { guard, storageClass, context });
  terminal.stderr(
    [
      `This creates a chain of four organisations (${organisations.join(', ')}) in the cluster of kube context ${context || '(none)'}:`,
      `  namespace ${chosen.namespace}: four nodes, each a pod with a volume of 1 GiB and the image ${image}`,
      `  ${guard.length === 0 ? 'a new namespace' : 'namespace'} ${guarded.join(', ')}: changes to Deployments need two votes; other namespaces are not affected`,
      `  a webhook configuration for this namespace, a role that lets the nodes read the cluster, and the custom resources proposals and findings`,
      `  ${chosen.home}: keys of the four members; you, ${user}, are ${organisations[0]}`,
      `\`${deleteCommand(chosen)}\` removes everything again.\n`,
    ].join('\n'),
  );
  if (options.dryRun === true) return;
  await confirm(terminal, options, 'start the trial');
  try {
    await createTrial(terminal, kube, chosen, options, { image, user, context, guarded });
  } catch (error) {
    terminal.stderr('The trial did not start. Removing what it created:\n');
    await remove(terminal, options, chosen).catch(({ message }: Error) =>
      terminal.stderr(`warning: cannot remove everything: ${message}\nTry again: ${deleteCommand(chosen)}\n`),
    );
    throw error;
  }
  const [namespace = ''] = guarded;
  // Existing namespaces are not changed.
  const isOwn = guard.length === 0;
  if (isOwn) await runDemo(terminal, kube, chosen, namespace, { ...options, chain: chosen.name });
  const change = isOwn ? 'scale deployment web --replicas=2' : 'create deployment web --image=nginx';
  const next: readonly (readonly [command: string, what: string])[] = [
    [`kubectl ${change} -n ${namespace}`, 'is refused; the message names the proposal'],
    [`kubectl chain show proposal/NUMBER --key ${keyName(chosen, 'ops')}`, 'shows what would change'],
    [`kubectl chain approve NUMBER --key ${keyName(chosen, 'ops')}`, 'first vote'],
    [
      `kubectl chain approve NUMBER --key ${keyName(chosen, 'security')}`,
      'second vote; then run the first command again',
    ],
    ['kubectl get proposals', 'lists them, as k9s and Headlamp do'],
    ['kubectl chain status', 'shows the nodes'],
    [deleteCommand(chosen), 'removes the trial'],
  ];
  const width = Math.max(...next.map(([command]) => command.length));
  const lines = next.map(([command, what]) => `  ${command.padEnd(width)}   # ${what}\n`);
  terminal.stdout(`\nThe trial runs until you remove it. Next steps:\n${lines.join('')}`);
}

const deleteCommand = ({ namespace }: Trial): string =>
  `kubectl chain trial --delete${namespace === 'kubectl-chain-trial' ? '' : ` --namespace ${namespace}`}`;

async function currentUser(terminal: Terminal, options: TrialOptions, context: string): Promise<string> {
  try {
    return (await new KubeApi(terminal, { requestTimeout: '10s', ...options }).whoAmI()).username;
  } catch (error) {
    if (!isChainError(error, 'CLI_KUBECTL')) throw error;
    throw new ChainError(
      'CLI_TRIAL',
      {
        problem: `cannot reach the cluster of kube context ${context || '(none)'}: ${error.payload.reason}`,
        remedy: 'Start the cluster, or choose another one with --context; see kubectl config get-contexts.',
      },
      { cause: error },
    );
  }
}

interface TrialPlan {
  readonly image: string;
  /** The current user of the API server, who becomes a member. */
  readonly user: string;
  readonly context: string;
  readonly guarded: readonly string[];
}

async function createTrial(
  terminal: Terminal,
  kube: KubeApi,
  chosen: Trial,
  { guard, storageClass, ...options }: TrialOptions,
  { image, user, context, guarded }: TrialPlan,
): Promise<void> {
  const startedMs = terminal.nowMs();
  const step = (text: string): void =>
    terminal.stderr(`${String(Math.round((terminal.nowMs() - startedMs) / 1000)).padStart(3)} s  ${text}\n`);
  const apply = (manifests: readonly object[]): Promise<Uint8Array> =>
    kube.run(['create', '--filename=-'], JSON.stringify(asList(manifests)));
  // Written before anything is created in the cluster: --delete uses it to find the trial, whatever the current context is then.
  writePrivately(contextFile(chosen), context);

  step('creating the namespaces, the keys and the genesis');
  const made = guard === undefined ? guarded.map((name) => namespaceManifest(chosen, name)) : [];
  await apply([...made, ...networkManifests(chosen)]);
  const services = await kube.items(`/api/v1/namespaces/${chosen.namespace}/services`);
  const addresses = services.map((service) => [nameOf(service), textAt(service, 'spec', 'clusterIP')] as const);
  const created = await createKeysAndGenesis(chosen, user, guarded, new Map(addresses));
  const { genesisFile, apiCaFile, webhookCa, pathSecret } = created;

  step('starting four nodes');
  await apply(nodeManifests(chosen, created, { image, storageClass, isOpenShift: await isOpenShift(kube) }));
  await untilNodesReady(terminal, kube, chosen, image);

  step('installing the webhook configuration');
  const quiet = withoutOutput(terminal);
  const kubeContext = context === '' ? [] : [context];
  await addTrust(quiet, chosen.name, { genesis: genesisFile, caBundle: apiCaFile, kubeContext });
  await install(quiet, {
    ...options,
    chain: chosen.name,
    hook: hooks.map(({ name }) => `${name}=https://${hookHost(name, chosen.namespace)}/admit/${pathSecret}`),
    webhookCa,
    name: DEFAULT_GATE_NAME,
    mirrors: true,
    yes: true,
  });
  step('ready');
}

const contextFile = ({ folder }: Trial): string => join(folder, 'context');

async function remove(terminal: Terminal, options: GlobalOptions, chosen: Trial): Promise<void> {
  const removed = await removeFromCluster(terminal, options, chosen);
  terminal.stderr(removed.length === 0 ? 'The cluster contains no trial.\n' : `${removed.join('\n')}\n`);
  removeFromHome(chosen);
}

/**
 * Uses the context in which the trial was started, unless there is --context. If that context does not exist any more, the cluster is assumed to be
 * deleted. A dry run lists what it would remove.
 */
async function deleteTrial(terminal: Terminal, chosen: Trial, options: TrialOptions): Promise<void> {
  const started = readIfExists(contextFile(chosen)) ?? '';
  const where = options.context === undefined && started !== '' ? { ...options, context: started } : options;
  const { name, isKnown } = kubeContext(terminal.env, where);
  const isGone = !isKnown && options.context === undefined;
  if (options.dryRun === true) {
    const inCluster = isGone ? [] : await removeFromCluster(terminal, where, chosen);
    const here = [...keyFiles(chosen), chosen.folder].filter((file) => existsSync(file));
    terminal.stdout([...inCluster, ...here].map((line) => `${line}\n`).join(''));
    return terminal.stderr('Nothing was removed (dry run).\n');
  }
  if (isGone) {
    await confirm(
      terminal,
      options,
      `the kubeconfig no longer has the context ${name}: remove only the files of the trial from ${chosen.home}`,
    );
    return removeFromHome(chosen);
  }
  await confirm(terminal, options, `remove the trial from the cluster of kube context ${name || '(none)'}`);
  await remove(terminal, where, chosen);
}
