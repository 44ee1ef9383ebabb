/**
 * Fits the remedies of `status` to the person who reads them: a command that this person may not run becomes "ask alice to run ...". It works on the
 * finished sentences, because some of them come from the nodes, and the JSON has the same ones for everybody.
 */
import { utf8Decode } from '../../../../src/codec/index.ts';
import type { Person } from '../../../../src/governance/author.ts';
import type { SelfSubjectAccessReview } from '../../../../src/kube/objects.ts';
import { proposersIn, signersWith, whomToAsk } from '../../core/chain/who-may.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { asList } from '../../../../src/review/cluster/objects.ts';
import { awaitsVoteOf } from '../../../../src/review/proposal/proposal.ts';
import { orUndefined } from '../../../../src/errors/or-undefined.ts';
import type { Governance } from './governance.ts';

type Right = NonNullable<SelfSubjectAccessReview['spec']['resourceAttributes']>;

/** The right without which a command fails. The first entry that matches counts. */
const rightsOfCommands = (namespace: string): readonly (readonly [RegExp, Right])[] => [
  [
    /^chain (install|uninstall)\b/,
    { verb: 'update', group: 'admissionregistration.k8s.io', resource: 'validatingwebhookconfigurations' },
  ],
  [
    /^chain check\b/,
    { verb: 'list', group: 'admissionregistration.k8s.io', resource: 'validatingwebhookconfigurations' },
  ],
  [/^chain node backup\b/, { verb: 'create', resource: 'pods', subresource: 'exec', namespace }],
  [/^chain node\b/, { verb: 'patch', group: 'apps', resource: 'statefulsets', namespace }],
  [/^(uncordon|taint)\b/, { verb: 'patch', resource: 'nodes' }],
  [/^logs\b/, { verb: 'get', resource: 'pods', subresource: 'log', namespace }],
  [/^describe statefulset\b/, { verb: 'get', group: 'apps', resource: 'statefulsets', namespace }],
  [/^describe pod\b/, { verb: 'get', resource: 'pods', namespace }],
  [/^delete pod\b/, { verb: 'delete', resource: 'pods', namespace }],
  [/^(get|describe) pods -A\b/, { verb: 'list', resource: 'pods' }],
];

/** A command that a sentence offers: after a verb, or where a clause begins. "A cluster-admin runs" and "must run" already say who. */
const OFFERED =
  /(?:(?<!must |to |can )\b(?<verb>[Rr]un|read|see) |(?<=^|(?<!runs|must run)[:;,] +|\())(?<command>`?kubectl (?=(?<words>\S+(?: \S+){0,2})))/g;

export interface Circumstances {
  /** Undefined without a kube context. */
  readonly kube: KubeApi | undefined;
  /** Of the nodes' pods. */
  readonly namespace: string;
  /** Undefined while no node answers. */
  readonly governance?: Governance | undefined;
  /** No quorum decides, so nothing can be signed now. */
  readonly isDown?: boolean;
}

/** Returns a function that rewrites any of `lines`. */
export async function remedyFitter(
  lines: readonly string[],
  { kube, namespace, governance, isDown = false }: Circumstances,
): Promise<(line: string) => string> {
  const rights = rightsOfCommands(namespace);
  const rightOf = (words: string): Right | undefined => rights.find(([pattern]) => pattern.test(words))?.[1];
  const offered = lines.flatMap((line) => [...line.matchAll(OFFERED)].map(({ groups }) => groups?.['words'] ?? ''));
  const denied = await deniedRights(kube, [...new Set(offered.flatMap((words) => rightOf(words) ?? []))]);
  const introduction = (words: string): string | undefined => {
    if (denied.some((right) => right === rightOf(words))) return 'ask a cluster-admin to run';
    const signers = governance && signersOf(words, governance);
    if (signers === undefined || governance === undefined) return undefined;
    const whom = whomToAsk(governance, signers);
    const step = whom === undefined ? undefined : `ask ${whom} to run`;
    return isDown ? `when the chain is back, ${step ?? 'run'}` : step;
  };
  return (line) =>
    line.replaceAll(OFFERED, (all, verb: string | undefined, command: string, words: string) => {
      const start = introduction(words);
      if (start === undefined) return all;
      return `${verb === 'Run' ? start.charAt(0).toUpperCase() + start.slice(1) : start} ${command}`;
    });
}

/** Undefined for a command that signs nothing. */
function signersOf(words: string, { orgs, live }: Governance): readonly Person[] | undefined {
  if (/^chain (propose|node scale)\b/.test(words)) return proposersIn(orgs);
  const id = /^chain approve (\d+)/.exec(words)?.[1];
  const proposal = live.find((one) => String(one.id) === id);
  return proposal && signersWith(orgs, 'member').filter((person) => awaitsVoteOf(proposal, person));
}

/** Empty if the API server does not say: the user may well have these rights. */
async function deniedRights(kube: KubeApi | undefined, rights: readonly Right[]): Promise<readonly Right[]> {
  if (kube === undefined || rights.length === 0) return [];
  const reviews = rights.map((resourceAttributes): SelfSubjectAccessReview => ({
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SelfSubjectAccessReview',
    spec: { resourceAttributes },
  }));
  const create = ['create', '--validate=false', '--output=jsonpath={.status.allowed} ', '--filename=-'];
  const output = await kube.run(create, JSON.stringify(asList(reviews))).catch(orUndefined);
  const answers = output === undefined ? [] : utf8Decode(output).split(' ');
  return rights.filter((_, i) => answers[i] === 'false');
}
