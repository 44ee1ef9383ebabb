import { readFileSync, writeFileSync } from 'node:fs';
import { stringify } from 'yaml';
import { createAuthority, issue } from '../../../tools/control-plane/pki.ts';
import {
  makeGenesis,
  makeKeys,
  writePlan,
  type Founder,
  type Plan,
  type StoredChain,
} from '../../../tools/playground/founding.ts';
import { playgroundLayout, type PlaygroundLayout } from '../../../tools/playground/layout.ts';
import { hookGroups, organisations, type HookGroup, type Profile } from '../../../tools/playground/organisations.ts';
import { CLUSTER_NAME } from '../../../tools/playground/paths.ts';
import type { HookTls } from '../../../tools/playground/hook-client.ts';

export interface NodePorts {
  readonly peer: number;
  /** Port that peers dial: the node's own, or that of a LinkProxy before it. */
  readonly dialled?: number;
  readonly api: number;
  readonly webhook: number;
}

export interface Member {
  readonly org: string;
  /** Name of the hook that this organisation answers. */
  readonly hook: string;
  readonly ports: NodePorts;
}

export interface Founded {
  readonly layout: PlaygroundLayout;
  readonly genesisHash: string;
  readonly members: readonly Member[];
  readonly hooks: readonly HookGroup[];
  /** Client certificate of the API server, and the authority of each organisation's webhook. */
  readonly hookTls: (org: string) => HookTls;
  readonly apiCa: (org: string) => string;
}

export const PORTS_PER_NODE = 4;

export interface FoundingOptions {
  readonly profile?: Profile;
  /** The port that the others dial for each node, if there is a proxy before it. */
  readonly dialledPorts?: readonly number[];
  /** There is a LinkProxy before each node (Committee.links). */
  readonly isLinked?: boolean;
  /** No cluster names this organisation, so one vote can remove it. */
  readonly outsider?: string;
  readonly plan?: StoredChain & Pick<Plan, 'params' | 'created' | 'policies' | 'store'>;
}

/** Creates keys, genesis and configuration of n nodes below `dir`, in this process: only the nodes themselves must be real. */
export async function found(
  dir: string,
  n: number,
  ports: readonly number[],
  { profile = 'witnessed', dialledPorts, isLinked = false, outsider, plan = {} }: FoundingOptions = {},
): Promise<Founded> {
  const layout = playgroundLayout(dir);
  const orgs = organisations(n);
  const inCluster = orgs.filter(({ name }) => name !== outsider);
  const hooks = hookGroups(inCluster, profile);
  const members = orgs.map(({ name }, i): Member => {
    const [peer = 0, api = 0, webhook = 0, link = 0] = ports.slice(i * PORTS_PER_NODE, (i + 1) * PORTS_PER_NODE);
    const hook = hooks.find((group) => group.orgs.includes(name))?.name ?? '';
    const dialled = dialledPorts?.[i] ?? (isLinked ? link : peer);
    return { org: name, hook, ports: { peer, dialled, api, webhook } };
  });
  await Promise.all(orgs.map(({ person }, i) => makeKeys(layout, founderOf(members[i] as Member, person))));
  writePlan(layout, { chainName: 'fault', hooks, orgs: inCluster, ...plan });
  const genesisHash = await makeGenesis(layout, orgs, plan);
  const authority = await createAuthority('API server');
  const client = await issue(authority, { commonName: 'apiserver-webhook-client' });
  writeFileSync(`${dir}/client-ca.pem`, authority.certificate);
  for (const member of members) writeConfig(layout, member, `${dir}/client-ca.pem`);
  const read = (org: string, name: string): string => readFileSync(`${layout.org(org).nodeDir}/tls/${name}`, 'utf8');
  return {
    layout,
    genesisHash,
    members,
    hooks,
    hookTls: (org) => ({ ca: read(org, 'webhook-ca.crt'), cert: client.certificate, key: client.privateKey }),
    apiCa: (org) => read(org, 'api-ca.crt'),
  };
}

/** The others dial the proxy in front of the node. */
export function founderOf({ org, ports }: Member, person: string): Founder {
  return { org, person, ports: { ...ports, peer: ports.dialled ?? ports.peer } };
}

/** NodeConfig of an organisation's node; it observes no cluster. */
export function nodeConfig(layout: PlaygroundLayout, { org, ports }: Member, clientCa: string) {
  const { genesis, dataDir, nodeDir } = layout.org(org);
  const pair = (name: string) => ({ key: `${nodeDir}/tls/${name}.key`, certificate: `${nodeDir}/tls/${name}.crt` });
  const key = (name: string): string => `${nodeDir}/keys/${name}.pem`;
  return {
    apiVersion: 'kubectl-chain.dev/v1alpha1',
    kind: 'NodeConfig',
    org,
    genesisFile: genesis,
    dataDir,
    keys: { vote: key('vote'), tx: key('tx'), checkpoint: key('checkpoint') },
    peer: { listen: `127.0.0.1:${ports.peer}`, ...pair('peer') },
    api: { listen: `127.0.0.1:${ports.api}`, ...pair('api') },
    webhook: { listen: `127.0.0.1:${ports.webhook}`, ...pair('webhook'), clientCa },
    cluster: { name: CLUSTER_NAME },
  };
}

function writeConfig(layout: PlaygroundLayout, member: Member, clientCa: string): void {
  const { webhook, cluster, ...config } = nodeConfig(layout, member, clientCa);
  writeFileSync(layout.org(member.org).config, stringify({ ...config, ...(member.hook && { webhook, cluster }) }));
}
