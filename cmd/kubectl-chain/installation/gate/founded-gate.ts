/** The gate of a chain that `init` created: `install` needs no flags for it, and at first waits for its nodes. */
import { join } from 'node:path';
import { at, listAt, textAt } from '../../../../src/change/json.ts';
import { invitationIn } from '../../../../src/client/invitation.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import type { NodeDescriptor } from '../../../../src/ledger/descriptor.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import { nodeStatuses } from '../../core/chain/committee-nodes.ts';
import { acceptedFile, nodeDescriptors } from '../../core/chain/node-descriptors.ts';
import { isUnavailable } from '../../core/chain/tolerant-reader.ts';
import { withUnconfirmedSession, type Session } from '../../core/chain/session.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import type { GlobalOptions } from '../../core/output/options.ts';
import { readIfExists, writePrivately } from '../../core/terminal/home.ts';
import { poll } from '../../core/terminal/poll.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';

export interface FoundedGate {
  /** Of the Services of the webhooks. */
  readonly namespace: string;
  /** As the flags of `install`. */
  readonly hook: readonly string[];
  readonly webhookCa: string;
  /** The organisations that `webhookCa` covers. Default: the initial organisations. */
  readonly orgs?: readonly string[];
}

const NODES_MAX_MS = 180_000;

const gateFile = (home: string, genesisHash: string): string => join(home, 'founding', `${genesisHash}.gate.json`);

export const rememberGate = (home: string, genesisHash: string, gate: FoundedGate): void =>
  writePrivately(gateFile(home, genesisHash), JSON.stringify(gate));

export function foundedGate(home: string, genesisHash: string): FoundedGate | undefined {
  const text = readIfExists(gateFile(home, genesisHash));
  return text === undefined ? undefined : (JSON.parse(text) as FoundedGate);
}

export const authoritiesOf = (nodes: readonly NodeDescriptor[]): string =>
  nodes.map(({ webhookCa }) => `${webhookCa.trimEnd()}\n`).join('');

/** The flags `--hook` for the webhooks that have a Secret with their path in this namespace. */
export async function hookFlags(kube: KubeApi, namespace: string, hooks: ClusterRecord['hooks']): Promise<string[]> {
  const flags = [];
  for (const { name } of hooks) {
    const service = `kubectl-chain-hook-${name}`;
    const secret = await kube.get(`/api/v1/namespaces/${namespace}/secrets/${service}`);
    const [path, direct] = ['path', 'url'].map((key) => atob(textAt(secret, 'data', key)));
    if (path !== '') flags.push(`${name}=${direct || `https://${service}.${namespace}.svc/admit/${path}`}`);
  }
  return flags;
}

/**
 * What this machine remembers, if that covers today's webhooks. Otherwise the paths come from the cluster, and the authorities from the nodes' signed
 * descriptors, in the order in which `init` and `enlist` have added them. Undefined without an invitation.
 */
export async function currentGate(
  session: Session,
  kube: KubeApi,
  { hooks, observers }: ClusterRecord,
): Promise<FoundedGate | undefined> {
  const { home, chain, reader } = session;
  const serving = hooks.flatMap(({ orgs }) => orgs);
  const remembered = foundedGate(home, chain.genesisHash);
  const covered = remembered && (remembered.orgs ?? (await reader.genesis()).genesis.orgs.map(({ name }) => name));
  const { namespace } = invitationIn(readIfExists(acceptedFile(home, chain.genesisHash)) ?? '') ?? {};
  if (namespace === undefined || serving.every((org) => covered?.includes(org))) return remembered;
  const descriptors = await nodeDescriptors(session);
  const orgs = [...new Set([...observers, ...serving])].filter((org) => serving.includes(org));
  const webhookCa = authoritiesOf(orgs.flatMap((org) => descriptors.get(org) ?? []));
  return { namespace, hook: await hookFlags(kube, namespace, hooks), webhookCa };
}

/** So that a later `install` without flags does not bring back authorities that were replaced. */
export function rememberAuthorities({ home, chain }: Session, webhookCa: string): void {
  const gate = foundedGate(home, chain.genesisHash);
  if (gate !== undefined) rememberGate(home, chain.genesisHash, { ...gate, webhookCa });
}

/** A gate without its nodes would refuse every change. Throws CLI_FOUNDING. */
export async function untilServed(terminal: Terminal, options: GlobalOptions, gate: FoundedGate): Promise<void> {
  let reported = '';
  await poll(terminal, 1_000, async ({ elapsedMs }) => {
    const missing =
      (await hooksWithoutPod(new KubeApi(terminal, options), gate)) || (await nodesNotReady(terminal, options));
    if (missing === '') return true;
    if (elapsedMs() > NODES_MAX_MS)
      throw new ChainError('CLI_FOUNDING', {
        problem: `the gate was not installed: no answer from ${missing}`,
        remedy: `Every organisation must run \`kubectl chain join\` and start its node. See \`kubectl chain status\` and \`kubectl get pods -n ${gate.namespace}\`, then run this command again.`,
      });
    if (missing !== reported) terminal.stderr(`waiting for ${missing}\n`);
    reported = missing;
    return undefined;
  });
}

async function hooksWithoutPod(kube: KubeApi, { namespace, hook }: FoundedGate): Promise<string> {
  const served = (await kube.items(`/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices`))
    .filter((slice) => listAt(slice, 'endpoints').some((endpoint) => at(endpoint, 'conditions', 'ready') === true))
    .map((slice) => textAt(slice, 'metadata', 'labels', 'kubernetes.io/service-name'));
  const behindServices = hook.filter((text) => text.includes('.svc/'));
  const missing = behindServices.filter((text) => !served.some((service) => text.includes(`//${service}.`)));
  return missing.map((text) => `the pods of webhook ${text.split('=')[0]}`).join(', ');
}

/** In a new session each time: a reader avoids a node that was unreachable. */
function nodesNotReady(terminal: Terminal, options: GlobalOptions): Promise<string> {
  return withUnconfirmedSession(terminal, options, async (session) => {
    const nodes = await nodeStatuses(session);
    const silent = nodes.filter(({ status }) => status?.['ready'] !== true);
    if (silent.length > 0) return silent.map(({ endpoint }) => endpoint).join(', ');
    await session.reader.head();
    // A node is ready before it has reached its peers, and its webhook refuses governed changes until then.
    const isolated = nodes.filter(({ status }) => status?.['quorumReachable'] !== true);
    return isolated.map(({ endpoint }) => `the peers of ${endpoint}`).join(', ');
  }).catch((error: unknown) => {
    if (isUnavailable(error)) return 'a quorum of the nodes';
    throw error;
  });
}
