/** Compares the sources of a NetworkPolicy with the addresses from which the API servers are known to call. */
import { BlockList, isIP, isIPv6 } from 'node:net';
import { stringify } from 'yaml';
import { onNode } from '../../../../src/client/problems/problem.ts';
import type { Text } from '../../../../src/text/sentence.ts';
import { allOf } from '../../../../src/codec/english.ts';
import { detectPlatform } from '../../configuration/cluster-records/choose-platform.ts';
import type { Platform } from '../../configuration/cluster-records/platforms.ts';
import { at, listAt, textAt } from '../../../../src/change/json.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { listOf } from '../../../../src/review/cluster/list-of.ts';
import { ifReadable } from '../../../../src/review/cluster/api-status.ts';

/** Where platforms run the agents through which their API servers call, such as those of Konnectivity. */
const AGENTS_NAMESPACE = 'kube-system';
const AGENT_LABELS = ['k8s-app', 'app', 'app.kubernetes.io/name'];
/** A service mesh passes calls on from such an address, which says nothing about the caller. */
const LOOPBACK = /^(?:127\.|::1$|::6$)/;

export interface Caller {
  readonly address: string;
  /** If the address is that of an agent's Pod: the source that selects it and its successors. */
  readonly agent?: JsonObject | undefined;
  /** If the platform will replace this address: the ranges in which its successor will be. */
  readonly successors?: string | undefined;
}

/** Also the way out when the API server is locked out. */
export const OPEN_PORT = onNode('set networkPolicy.webhookFrom=null --bypass-gate');

/** `statuses`: of each replica. Empty if they name no caller. */
export async function readCallers(
  kube: KubeApi,
  namespace: string,
  statuses: readonly Json[],
): Promise<readonly Caller[]> {
  if (statuses.every((status) => listAt(status, 'cluster', 'callers').length === 0)) return [];
  const [servers, pods] = await Promise.all([
    ifReadable(kube.get('/apis/discovery.k8s.io/v1/namespaces/default/endpointslices/kubernetes')),
    listOf(kube, `/api/v1/namespaces/${AGENTS_NAMESPACE}/pods`),
  ]);
  const callers = [];
  for (const caller of callersOf(statuses, servers, pods ?? [])) {
    const path = `/api/v1/pods?fieldSelector=${encodeURIComponent(`status.podIP=${caller.address}`)}`;
    const found = caller.agent === undefined ? await listOf(kube, path) : [];
    if (!found?.some((pod) => isStranger(pod, namespace))) callers.push(caller);
  }
  if (callers.every(({ agent }) => agent !== undefined)) return callers;
  return onPlatform(callers, (await detectPlatform(kube)).platform);
}

export const onPlatform = (callers: readonly Caller[], platform: Platform | undefined): readonly Caller[] =>
  callers.map((caller) => (caller.agent === undefined ? { ...caller, successors: platform?.callerRanges } : caller));

/** Any Pod that knows the secret path can call, but must not get itself admitted in that way. Failovers run in the node's namespace. */
export const isStranger = (pod: JsonObject, nodeNamespace: string): boolean =>
  at(pod, 'spec', 'hostNetwork') !== true &&
  ![AGENTS_NAMESPACE, nodeNamespace].includes(textAt(pod, 'metadata', 'namespace'));

/** `servers`: the EndpointSlice of the Service `kubernetes`. */
export function callersOf(
  statuses: readonly Json[],
  servers: JsonObject | undefined,
  pods: readonly JsonObject[],
): readonly Caller[] {
  const seen = addressesIn(statuses.flatMap((status) => listAt(status, 'cluster', 'callers')));
  const published = addressesIn(listAt(servers, 'endpoints').flatMap((one) => listAt(one, 'addresses')));
  // If one API server calls from its published address, so will those that have had no reason to call yet.
  const expected = published.some((address) => seen.includes(address)) ? published : [];
  return [...new Set([...seen, ...expected])].toSorted().map((address) => ({ address, agent: agentAt(address, pods) }));
}

const addressesIn = (values: readonly Json[]): readonly string[] =>
  values
    .filter((one) => typeof one === 'string')
    .filter((one) => /^[\d.:a-f]+$/.test(one) && isIP(one) !== 0 && !LOOPBACK.test(one));

function agentAt(address: string, pods: readonly JsonObject[]): JsonObject | undefined {
  const pod = pods.find(
    (one) =>
      at(one, 'spec', 'hostNetwork') !== true &&
      textAt(one, 'status', 'phase') === 'Running' &&
      listAt(one, 'status', 'podIPs').some((entry) => at(entry, 'ip') === address),
  );
  const label = AGENT_LABELS.find((key) => textAt(pod, 'metadata', 'labels', key) !== '');
  if (label === undefined) return undefined;
  return {
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': AGENTS_NAMESPACE } },
    podSelector: { matchLabels: { [label]: textAt(pod, 'metadata', 'labels', label) } },
  };
}

const familyOf = (address: string): 'ipv4' | 'ipv6' => (isIPv6(address) ? 'ipv6' : 'ipv4');

/** Undefined unless the text is a range such as 192.0.2.0/28. */
export function rangeOf(cidr: Json | undefined): BlockList | undefined {
  const [, network = '', prefix] = (typeof cidr === 'string' && /^([\d.:a-f]+)\/(\d{1,3})$/i.exec(cidr)) || [];
  if (isIP(network) === 0 || Number(prefix) > (isIPv6(network) ? 128 : 32)) return undefined;
  const range = new BlockList();
  range.addSubnet(network, Number(prefix), familyOf(network));
  return range;
}

/** Whether an `ipBlock` among these sources admits the address. */
export function isInBlock(from: readonly Json[], address: string): boolean {
  const holds = (cidr: Json | undefined): boolean => rangeOf(cidr)?.check(address, familyOf(address)) === true;
  return from.some((peer) => holds(at(peer, 'ipBlock', 'cidr')) && !listAt(peer, 'ipBlock', 'except').some(holds));
}

/** The callers that these sources do not admit. What a selector admits depends on the network driver, so only a trial can tell. */
export function leftOut(from: readonly Json[], callers: readonly Caller[]): readonly string[] {
  const selectors = from.filter((peer) => at(peer, 'ipBlock') === undefined).length;
  if (selectors === from.length) return [];
  return callers
    .filter(({ address, agent }) => !isInBlock(from, address) && (agent === undefined || selectors === 0))
    .map(({ address }) => address);
}

export const isSingleAddress = (peer: Json): boolean => /\.\d+\/32$|\/128$/.test(textAt(peer, 'ipBlock', 'cidr'));

/** The callers that the platform will replace, and that these sources admit only by their present address. */
export function admittedUntilReplaced(from: readonly Json[], callers: readonly Caller[]): readonly string[] {
  const ranges = from.filter((peer) => !isSingleAddress(peer));
  return callers
    .filter(({ address, successors }) => successors && isInBlock(from, address) && !isInBlock(ranges, address))
    .map(({ address }) => address);
}

/** The steps that admit these callers and their successors. The cluster does not show the ranges of its platform, so they are a placeholder. */
export function restrictSteps(callers: readonly Caller[], moreSettings = ''): readonly Text[] {
  const replaced = callers.filter(({ successors }) => successors !== undefined);
  const peers = callers.map(
    ({ address, agent, successors }) =>
      agent ?? { ipBlock: { cidr: successors === undefined ? `${address}/${isIPv6(address) ? 128 : 32}` : 'CIDR' } },
  );
  const texts = peers.map((peer) =>
    stringify(peer, { collectionStyle: 'flow', flowCollectionPadding: false, lineWidth: 0 }).trim(),
  );
  const set = onNode(
    `set 'networkPolicy.webhookFrom=[${[...new Set(texts)].join(', ') || '{ipBlock: {cidr: CIDR}}'}]'${moreSettings}`,
  );
  if (replaced[0] === undefined) return [set];
  const addresses = allOf(replaced.map(({ address }) => address));
  return [
    set,
    `Your platform will replace ${addresses}, so CIDR must cover ${replaced[0].successors}. Repeat the ipBlock for each range.`,
  ];
}
