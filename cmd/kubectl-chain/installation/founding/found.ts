import { join } from 'node:path';
import { stringify } from 'yaml';
import { canaryNamespace } from '../../../../src/change/index.ts';
import { utf8Decode } from '../../../../src/codec/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { genesisBytes, loadGenesis, type LoadedGenesis } from '../../../../src/ledger/index.ts';
import { makeGenesis } from '../../../../src/operate/genesis-command.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { kubeContext } from '../../core/cluster/kubeconfig.ts';
import { authoritiesOf, foundedGate, hookFlags, rememberGate } from '../gate/founded-gate.ts';
import { installedGates } from '../../../../src/review/cluster/configurations.ts';
import { homeFolder, readHomeConfig, readIfExists, writePrivately } from '../../core/terminal/home.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { admitMembers } from './admit-members.ts';
import { bindObservers, createDirectHook, createHooks, hostAccess } from './cluster-side.ts';
import {
  checkReachable,
  invitationText,
  isInsideCluster,
  isOnHost,
  refuse,
  sealSecrets,
  type NodeSecrets,
  type Request,
  type Terms,
} from './exchange.ts';
import type { GatePlanOptions } from './gate-plan.ts';
import { defaultImage, foundingFolder, namespaceOf } from './layout.ts';

export interface FoundOptions extends GatePlanOptions {
  readonly image?: string;
  /** The API server calls the only node on its host, and not through failover pods. */
  readonly direct?: boolean;
}

/** The last run, so that a repetition gives the same genesis, and the same invitation. */
interface Founded {
  readonly created: string;
  /** Hash of everything that the invitation has. */
  readonly inputs: string;
  readonly invitation: string;
}

const folderOf = (terminal: Terminal, name: string): string => join(foundingFolder(homeFolder(terminal.env)), name);

/** Finds what is wrong with the cluster before anything is created in it. */
export async function checkCluster(terminal: Terminal, options: FoundOptions): Promise<void> {
  const kube = new KubeApi(terminal, options);
  // The roles of the observers will be in these.
  for (const namespace of options.onlyProtected === true ? (options.govern ?? []) : [])
    if ((await kube.get(`/api/v1/namespaces/${namespace}`)) === undefined)
      refuse(`--only-protected: the namespace ${namespace} does not exist`, 'Create it first.');
  if (readIfExists(join(folderOf(terminal, options.name), 'founded.json')) !== undefined) return;
  const gates = await installedGates(kube);
  if (gates.length > 0)
    refuse(
      `a chain already governs this cluster: validatingwebhookconfiguration/${gates.join(', ')}`,
      'To use it, run `kubectl chain join` with its invitation. To replace it, run `kubectl chain uninstall` first.',
    );
}

/** Makes the genesis, prepares the cluster, and returns the text of the invitation. */
export async function found(
  terminal: Terminal,
  given: readonly Request[],
  terms: Terms,
  options: FoundOptions,
): Promise<string> {
  const requests = given.toSorted((a, b) => (a.node.org < b.node.org ? -1 : 1));
  const kube = new KubeApi(terminal, options);
  const namespace = namespaceOf(options);
  await checkRequests(kube, requests, namespace);
  const home = homeFolder(terminal.env);
  const stateFile = join(folderOf(terminal, options.name), 'founded.json');
  const before = JSON.parse(readIfExists(stateFile) ?? 'null') as Founded | null;
  const created = before?.created ?? new Date(terminal.nowMs()).toISOString();
  const { genesis, bytes, hash } = await genesisOf(terminal, requests, terms, created, options);
  if (
    readHomeConfig(home).chains.some(
      ({ name, genesisHash }) => name === (options.chain ?? options.name) && genesisHash !== hash,
    )
  )
    refuse(
      `you have already joined a chain named ${options.name}, which has different organisations, members or policies`,
      'To change a running chain, use a vote: `kubectl chain invite`, `propose member`, `propose govern` or `propose policy`. To create a new chain, choose another --name.',
    );

  const gate = foundedGate(home, hash);
  if (gate?.orgs !== undefined)
    refuse(
      `more organisations have joined the chain ${options.name}, and \`init\` would hand its webhooks back to the initial organisations`,
      'To fix the gate, run `kubectl chain install`.',
    );

  const { hooks = [] } = genesis.clusters[0] ?? {};
  const canaries = canaryNamespace(genesis.clusters[0]);
  const { podsRewritten } = terms;
  const { image = defaultImage } = options;
  const nodes = requests.map((request) => ({ ...request.node, isOnHost: isOnHost(request) }));
  const [[hook], [sole]] = [hooks, nodes];
  // A repeated `init` keeps the address that the chain expects.
  const isDirect = gate?.hook.every((flag) => !flag.includes('.svc/')) ?? options.direct;
  if (isDirect && hook && sole?.isOnHost) await createDirectHook(kube, namespace, hook.name, sole);
  else await createHooks(kube, { namespace, image, isOpenShift: podsRewritten, hooks, nodes });
  await bindObservers(
    kube,
    namespace,
    canaries,
    nodes.map(({ org }) => org),
  );
  if (nodes.some(isInsideCluster)) await admitMembers(terminal, options, { genesis, hash, nodes }, namespace);
  rememberGate(home, hash, {
    namespace,
    hook: await hookFlags(kube, namespace, hooks),
    // `install` may have replaced the authorities since.
    webhookCa: gate?.webhookCa ?? authoritiesOf(nodes),
  });

  const { server } = kubeContext(terminal.env, options);
  const secrets: (readonly [org: string, key: string, secrets: NodeSecrets])[] = [];
  for (const { node, sealingKey } of requests) {
    if (sealingKey === undefined) continue;
    const served = hooks.find(({ orgs }) => orgs.includes(node.org))?.name ?? '';
    secrets.push([node.org, sealingKey, await hostAccess(terminal, kube, { namespace, server }, node.org, served)]);
  }
  if (secrets.length > 0) terminal.stderr(`note: nodes on hosts must reach the API server at ${server} (--server)\n`);
  const open = { genesis: utf8Decode(bytes), descriptors: requests.map(({ line }) => line), namespace, podsRewritten };
  const inputs = Buffer.from(nativeBackend.sha256(Buffer.from(JSON.stringify([open, secrets])))).toString('hex');
  if (before?.inputs === inputs) return before.invitation;
  const sealed = secrets.map(([org, key, own]) => [org, sealSecrets(key, hash, org, own)] as const);
  const invitation = invitationText({ ...open, secrets: Object.fromEntries(sealed) });
  writePrivately(stateFile, JSON.stringify({ created, inputs, invitation } satisfies Founded));
  return invitation;
}

async function checkRequests(kube: KubeApi, requests: readonly Request[], namespace: string): Promise<void> {
  const twice = requests.find(({ node }, i) => node.org === requests[i + 1]?.node.org);
  if (twice !== undefined) refuse(`there are two requests from ${twice.node.org}`, 'Pass only the newest one.');
  checkReachable(requests);
  for (const { node, sealingKey } of requests)
    if (
      sealingKey === undefined &&
      (await kube.get(`/api/v1/namespaces/${namespace}/services/${node.org}`)) === undefined
    )
      refuse(
        `the pod of ${node.org} is not in the namespace ${namespace} of this cluster`,
        'All pods must be prepared in the governed cluster, with the same --chain-namespace. For a pod elsewhere, see docs/install/chart.md.',
      );
}

async function genesisOf(
  terminal: Terminal,
  requests: readonly Request[],
  { appVersion, clusters, bindings, policies, params, replicas }: Terms,
  created: string,
  options: FoundOptions,
): Promise<LoadedGenesis> {
  const { name } = options;
  const plan = {
    apiVersion: 'kubectl-chain.dev/v1alpha1',
    kind: 'GenesisPlan',
    chainName: name,
    created,
    clusters,
    bindings,
    policies,
    ...(replicas && { replicas }),
  };
  const written = (file: string, text: string): string => {
    const path = join(folderOf(terminal, name), file);
    writePrivately(path, text);
    return path;
  };
  const { genesis } = await makeGenesis(
    written('plan.yaml', stringify(plan, { aliasDuplicateObjects: false, compat: 'yaml-1.1' })),
    requests.map(({ node, line }) => written(`${node.org}.descriptor.json`, line)),
  );
  // If the chain already exists, these two may have values that a plan cannot have.
  return loadGenesis(genesisBytes({ ...genesis, appVersion, params }), nativeBackend);
}
