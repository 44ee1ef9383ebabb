/** The README's installation. `init` itself makes it; this file does only what Kubernetes would do for the node's pod. */
import { appendFileSync, cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { clientBinding, clientRole } from '../../cmd/kubectl-chain/core/cluster/client-access.ts';
import type { KubeApi } from '../../cmd/kubectl-chain/core/cluster/kube-api.ts';
import { applyAll } from '../../cmd/kubectl-chain/core/installed-gate/writes.ts';
import { hookPath } from '../../cmd/kubectl-chain/installation/founding/cluster-side.ts';
import { withHeartbeat } from '../../cmd/kubectl-chain/installation/founding/heartbeat.ts';
import { kubeconfigOf } from '../../cmd/kubectl-chain/installation/founding/host-node.ts';
import { init, type InitOptions } from '../../cmd/kubectl-chain/installation/founding/init.ts';
import { dutyValues, type PodSettings } from '../../cmd/kubectl-chain/installation/founding/layout.ts';
import {
  namespaceManifest,
  preparedValues,
  type PodRuntime,
} from '../../cmd/kubectl-chain/installation/founding/pod-node.ts';
import { rememberGate } from '../../cmd/kubectl-chain/installation/gate/founded-gate.ts';
import { writeMemberKey } from '../../cmd/kubectl-chain/keys/key-files.ts';
import { nodeObjects, nodeService } from '../../cmd/kubectl-chain/installation/node/objects/all.ts';
import { hookHost } from '../../cmd/kubectl-chain/installation/node/objects/parts.ts';
import { valuesWith, type NodeValues } from '../../cmd/kubectl-chain/installation/node/values.ts';
import { utf8Decode, utf8Encode } from '../../src/codec/index.ts';
import { nativeBackend } from '../../src/crypto/index.ts';
import { loadGenesis } from '../../src/ledger/index.ts';
import { keygenOnce } from '../../src/operate/keygen-once.ts';
import { hookName } from '../../src/review/cluster/configurations.ts';
import type { OrgId } from '../../src/types/brand.ts';
import type { Cluster, ClusterUser } from '../control-plane/cluster.ts';
import { hookUrl } from './hooks.ts';
import type { PlaygroundLayout } from './layout.ts';
import { writeNodeConfig } from './node-config.ts';
import { COMPANY, UNBOUND_USER } from './organisations.ts';
import { linkKeys } from './plugin.ts';
import { pipedTerminal } from './run-plugin.ts';
import { membersOf, type HookState, type NodeState, type PlaygroundState } from './state.ts';

export type InitFlags = Pick<
  InitOptions,
  'onCall' | 'mayRepair' | 'mayFreeze' | 'govern' | 'mode' | 'exempt' | 'autoscaler' | 'failClosed' | 'heartbeatFile'
> & {
  readonly name?: string;
  /** Another playground, whose founders found this chain too, with the same keys. */
  readonly keysOf?: PlaygroundLayout;
};

/** What `init` needs of a playground. */
interface Site {
  readonly layout: PlaygroundLayout;
  readonly cluster: Cluster;
  readonly env: Readonly<Record<string, string>>;
}

interface CompanyPlan {
  readonly flags: InitFlags;
  /** The members' keys get the passphrase of the playground. */
  readonly encryptsKeys: boolean;
  readonly node: NodeState;
  /** Of the address that the company publishes. */
  readonly apiPort: number;
  /** None for a single node. */
  readonly replicaAddresses: readonly string[];
  readonly hook: HookState;
  /** False: the gate has a URL in place of the webhook's Service. */
  readonly usesService: boolean;
  readonly nodeAgents: readonly string[];
  readonly canary: object | undefined;
  /** Starts the first node, and what takes the place of the cluster's network. */
  readonly start: (chain: Pick<PlaygroundState, 'chainName' | 'genesisHash' | 'nodes' | 'hooks'>) => Promise<void>;
  readonly startReplicas: () => Promise<void>;
}

/** No kubelet renews the token. */
const TOKEN_LIFETIME_HOURS = 10 * 365 * 24;
const EDITORS = [...COMPANY.colleagues, UNBOUND_USER];

export const COMPANY_USERS: readonly ClusterUser[] = [
  { name: COMPANY.person, groups: [], role: 'cluster-admin' },
  ...EDITORS.map((name) => ({ name, groups: [] })),
];

export async function createShop({ request, grantRole }: Cluster): Promise<void> {
  const namespace = COMPANY.governed;
  const { status, text } = await request('/api/v1/namespaces', { method: 'POST', body: namespaceManifest(namespace) });
  if (status !== 201) throw new Error(`namespace ${namespace}: ${status} ${text}`);
  await Promise.all(EDITORS.map((user) => grantRole({ user, role: 'edit', namespace })));
}

/** Generates the members' keys, and runs `init` as Alice. It leaves its invitation and `init.log` in the directory of the playground. */
export async function runInit(site: Site, plan: CompanyPlan): Promise<void> {
  const { layout, env } = site;
  const files = layout.org(COMPANY.name);
  const members = membersOf({ nodes: [plan.node], isCompany: true });
  const passphrase = plan.encryptsKeys ? readFileSync(layout.passphraseFile, 'utf8').trim() : null;
  const { keysOf, ...flags } = plan.flags;
  for (const { org, person } of members) {
    const from = keysOf?.org(org);
    if (from === undefined)
      writeMemberKey(files.memberKey(person), { name: person, org, roles: ['member'] }, passphrase);
    else for (const file of ['memberKey', 'memberDescriptor'] as const) cpSync(from[file](person), files[file](person));
  }
  linkKeys(layout, members);

  const options = {
    context: COMPANY.person,
    me: COMPANY.person,
    member: COMPANY.colleagues.map(files.memberDescriptor),
    kubeUser: COMPANY.colleagues.map((name) => `${name}=${name}`),
    govern: [COMPANY.governed],
    dir: layout.dir,
    yes: true,
    // `init` passes this on to `install`.
    nodeAgent: plan.nodeAgents,
    ...(plan.replicaAddresses.length > 0 && { replicas: String(plan.replicaAddresses.length) }),
    ...flags,
  };
  const log = (text: string): void => appendFileSync(join(layout.dir, 'init.log'), text);
  const terminal = pipedTerminal({ ...env, HOME: layout.dir }, log, log);
  await init(terminal, [COMPANY.name], options, localProcess(site, plan));
}

function localProcess({ layout, cluster }: Site, plan: CompanyPlan): PodRuntime {
  const { node, apiPort, hook, usesService, nodeAgents, canary, start, startReplicas } = plan;
  const files = layout.org(node.org);
  return {
    replicaAddresses: () => plan.replicaAddresses,
    startReplicas,

    async prepare(_terminal, kube, settings) {
      const { org: name, namespace } = settings;
      const values = valuesWith(preparedValues(settings));
      await applyAll(kube, [namespaceManifest(namespace), nodeService({ name, namespace, values })]);
      return generateNodeKeys(layout, { ...node.ports, api: apiPort }, hookHost(hook.name, namespace), settings);
    },

    async configure(_terminal, kube, settings, duties, { heartbeatUrl }) {
      const { org: name, namespace } = settings;
      const { genesis, hash } = loadGenesis(utf8Encode(duties.genesis), nativeBackend);
      const planned = valuesWith(preparedValues(settings), dutyValues(duties));
      const values = await withHeartbeat(kube, { name, namespace, values: planned }, heartbeatUrl);
      const objects = nodeObjects({ name, namespace, values }).filter(({ kind }) => kind !== 'StatefulSet');
      // `init` grants this access only if the node has the address of a Service.
      const users = genesis.bindings.map(({ user }) => user);
      await applyAll(kube, [...objects, clientRole(namespace), clientBinding(namespace, users)]);
      await leadToThisMachine(kube, namespace, hook.name);

      const served = {
        ...hook,
        ...(usesService && { service: hookHost(hook.name, namespace) }),
        pathSecret: await hookPath(kube, namespace, hook.name),
      };
      writeFileSync(files.genesis, duties.genesis);
      writeFileSync(files.hookPath, served.pathSecret, { mode: 0o600 });
      writeFileSync(files.observerKubeconfig, await serviceAccountKubeconfig(kube, cluster, settings), { mode: 0o600 });
      const notify = await mountedReceivers(kube, namespace, values, files.nodeDir);
      writeNodeConfig(layout, node, values, { webhook: { nodeAgents }, cluster: { canary }, notify });
      await start({ chainName: genesis.chainName, genesisHash: hash, nodes: [node], hooks: [served] });

      // An ExternalName cannot map a port to another, so the gate must name the port of this playground.
      const webhookCa = readFileSync(layout.webhookCaFile, 'utf8');
      rememberGate(layout.chainHome, hash, { namespace, hook: [`${hook.name}=${hookUrl(served)}`], webhookCa });
    },
  };
}

/** There is no cluster network, so the webhook's Service becomes another name for this machine. */
async function leadToThisMachine(kube: KubeApi, namespace: string, hook: string): Promise<void> {
  const patch = JSON.stringify({ spec: { type: 'ExternalName', externalName: 'localhost' } });
  await kube.run(['patch', 'service', hookName(hook), `--namespace=${namespace}`, `--patch=${patch}`]);
}

/** The receivers, with the files of their Secret in `dir` instead of /notify. */
async function mountedReceivers(
  kube: KubeApi,
  namespace: string,
  { notify }: NodeValues,
  dir: string,
): Promise<unknown> {
  if (notify.secret === '') return undefined;
  const secret = await kube.get(`/api/v1/namespaces/${namespace}/secrets/${notify.secret}`);
  for (const [key, value] of Object.entries(secret?.['data'] as Record<string, string>))
    writeFileSync(join(dir, key), Buffer.from(value, 'base64'), { mode: 0o600 });
  return JSON.parse(JSON.stringify(notify.receivers).replaceAll('"/notify/', `"${dir}/`));
}

/** The work of the pod's init container. Returns the node's descriptor. */
async function generateNodeKeys(
  layout: PlaygroundLayout,
  ports: NodeState['ports'],
  serviceHost: string,
  { org, members, votesRequired }: PodSettings,
): Promise<string> {
  const { dir, nodeDir } = layout.org(org);
  const memberFiles = members.map((descriptor, i) => {
    const file = join(dir, `member-${i}.json`);
    writeFileSync(file, descriptor);
    return file;
  });
  const descriptor = await keygenOnce({
    org: org as OrgId,
    dir: nodeDir,
    peerAddress: `127.0.0.1:${ports.peer}`,
    apiUrl: `https://127.0.0.1:${ports.api}`,
    hosts: ['localhost', serviceHost],
    memberFiles,
    votesRequired,
    passphrase: null,
  });
  return descriptor.trim();
}

async function serviceAccountKubeconfig(
  kube: KubeApi,
  { apiServerUrl, caFile }: Cluster,
  { org, namespace }: PodSettings,
): Promise<string> {
  const token = await kube.run([
    'create',
    'token',
    org,
    `--namespace=${namespace}`,
    `--duration=${TOKEN_LIFETIME_HOURS}h`,
  ]);
  const caData = readFileSync(caFile, 'base64');
  return stringify(kubeconfigOf({ server: apiServerUrl, caData, tlsServerName: '', token: utf8Decode(token).trim() }));
}
