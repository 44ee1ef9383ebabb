/** Whether the webhook's port is restricted. Many clusters ignore NetworkPolicies, so their rules count only after `node try port` has seen them work. */
import { createHash } from 'node:crypto';
import * as z from 'zod';
import { at, jsonEqual, listAt, textAt } from '../../change/json.ts';
import { canonicalText } from '../../codec/index.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import { nameOf } from '../cluster/objects.ts';

/** On a node's NetworkPolicy: the time of the last successful trial, and the hash of the rules that were tried. */
export const TRIED_ANNOTATION = 'kubectl-chain.dev/port-tried';
/** The default numbers of the ports `peer`, `api` and `metrics`. */
const OTHER_PORTS = ['7000', '7001', '7002'];

export type PortRules =
  /** `by`: another policy that admits any Pod, although the node's own does not. */
  | { readonly isLimited: false; readonly hasPolicy: boolean; readonly by?: string }
  /** `from`: the sources of all policies. `triedMs`: absent unless these very rules have passed a trial. */
  | {
      readonly isLimited: true;
      readonly from: readonly Json[];
      readonly hash: string;
      readonly triedMs: number | undefined;
    };

const podLabelsOf = (policy: JsonObject): JsonObject =>
  (at(policy, 'spec', 'podSelector', 'matchLabels') ?? {}) as JsonObject;

/** True if the rules of each node in the namespace have been seen to keep other Pods out. `policies`: all of that namespace. */
export function isWebhookLimited(policies: readonly JsonObject[]): boolean {
  const ofNodes = policies.filter(
    (policy) =>
      podLabelsOf(policy)['app.kubernetes.io/name'] === 'kubectl-chain' &&
      podLabelsOf(policy)['app.kubernetes.io/instance'] === nameOf(policy),
  );
  const rules = ofNodes.map((policy) => portRulesOf(policies, nameOf(policy)));
  return rules.length > 0 && rules.every((one) => one.isLimited && one.triedMs !== undefined);
}

/** Policies add up, so each rule that may apply to the port of this node must limit its sources. */
export function portRulesOf(policies: readonly JsonObject[], node: string): PortRules {
  const own = policies.find((policy) => nameOf(policy) === node);
  if (own === undefined || rulesForPort(own).length === 0) return { isLimited: false, hasPolicy: own !== undefined };
  const labels = podLabelsOf(own);
  const applying = policies
    .filter((policy) => Object.entries(podLabelsOf(policy)).every(([key, value]) => (labels[key] ?? value) === value))
    .filter((policy) => rulesForPort(policy).length > 0)
    .toSorted((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1));
  const admitsAll = (rule: Json): boolean => listAt(rule, 'from').length === 0 || listAt(rule, 'from').some(isAnybody);
  if (rulesForPort(own).some(admitsAll)) return { isLimited: false, hasPolicy: true };
  const opening = applying.find((policy) => rulesForPort(policy).some(admitsAll));
  if (opening !== undefined) return { isLimited: false, hasPolicy: true, by: nameOf(opening) };
  // With the uid, a copy of the annotation proves nothing in another cluster.
  const tried = applying.map((policy) => [
    textAt(policy, 'metadata', 'uid'),
    at(policy, 'spec', 'podSelector') ?? null,
    at(policy, 'spec', 'policyTypes') ?? null,
    rulesForPort(policy),
  ]);
  const hash = createHash('sha256').update(canonicalText(tried)).digest('hex');
  const [time, triedHash] = textAt(own, 'metadata', 'annotations', TRIED_ANNOTATION).split(' ');
  const { data } = z.iso.datetime().safeParse(time);
  const from = applying.flatMap(rulesForPort).flatMap((rule) => listAt(rule, 'from'));
  return {
    isLimited: true,
    from,
    hash,
    triedMs: triedHash === hash && data !== undefined ? Date.parse(data) : undefined,
  };
}

export const triedAnnotation = (hash: string, nowMs: number): string => `${new Date(nowMs).toISOString()} ${hash}`;

const rulesForPort = (policy: JsonObject): readonly Json[] =>
  listAt(policy, 'spec', 'ingress').filter(
    (rule) => listAt(rule, 'ports').length === 0 || listAt(rule, 'ports').some(mayBeWebhook),
  );

function mayBeWebhook(entry: Json): boolean {
  const port = at(entry, 'port');
  if (!['', 'TCP'].includes(textAt(entry, 'protocol'))) return false;
  if (typeof port === 'string') return port === 'webhook';
  return port === undefined || at(entry, 'endPort') !== undefined || !OTHER_PORTS.includes(canonicalText(port));
}

/** Everybody can label their own Pods, so a Pod selector limits nothing. */
const isAnybody = (peer: Json): boolean =>
  jsonEqual(at(peer, 'namespaceSelector'), {}) || textAt(peer, 'ipBlock', 'cidr').endsWith('/0');
