/** Fits the remedies of `status` to the person who reads them: a command that this person may not run becomes "ask alice to run ...". */
import { commandsIn, type OfferedPart, type Permission, type Right } from '../../../../src/client/problems/problem.ts';
import { partsOf, type Part, type Text } from '../../../../src/text/sentence.ts';
import { utf8Decode } from '../../../../src/codec/index.ts';
import type { Person } from '../../../../src/governance/author.ts';
import type { SelfSubjectAccessReview } from '../../../../src/kube/objects.ts';
import { proposersIn, signersWith, whomToAsk } from '../../core/chain/who-may.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { asList } from '../../../../src/review/cluster/objects.ts';
import { awaitsVoteOf } from '../../../../src/review/proposal/proposal.ts';
import { orUndefined } from '../../../../src/errors/or-undefined.ts';
import type { Governance } from './governance.ts';

type Attributes = NonNullable<SelfSubjectAccessReview['spec']['resourceAttributes']>;

const GATE = { group: 'admissionregistration.k8s.io', resource: 'validatingwebhookconfigurations' };

const permissionsIn = (namespace: string): Readonly<Record<Permission, Attributes>> => ({
  'change-gate': { verb: 'update', ...GATE },
  'read-gate': { verb: 'list', ...GATE },
  'change-node': { verb: 'patch', group: 'apps', resource: 'statefulsets', namespace },
  'read-node': { verb: 'get', group: 'apps', resource: 'statefulsets', namespace },
  'enter-pod': { verb: 'create', resource: 'pods', subresource: 'exec', namespace },
  'read-pod': { verb: 'get', resource: 'pods', namespace },
  'delete-pod': { verb: 'delete', resource: 'pods', namespace },
  'read-logs': { verb: 'get', resource: 'pods', subresource: 'log', namespace },
  'list-pods': { verb: 'list', resource: 'pods' },
  'change-machine': { verb: 'patch', resource: 'nodes' },
});

export const rightsIn = (texts: readonly Text[]): readonly Right[] =>
  texts.flatMap(commandsIn).flatMap(({ needs }) => needs ?? []);

export const needsSignature = (right: Right): boolean =>
  right === 'propose' || right === 'scale' || typeof right === 'object';

const permissionOf = (right: Right): Permission | undefined =>
  right === 'scale' ? 'change-node' : right === 'propose' || typeof right === 'object' ? undefined : right;

export type Fit = (text: Text) => Text;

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

/** Returns a function that fits any of `texts`. */
export async function remedyFitter(
  texts: readonly Text[],
  { kube, namespace, governance, isDown = false }: Circumstances,
): Promise<Fit> {
  const asked = [...new Set(rightsIn(texts).flatMap((right) => permissionOf(right) ?? []))];
  const answers = await mayDo(
    kube,
    asked.map((permission) => permissionsIn(namespace)[permission]),
  );
  const denied = asked.filter((_, i) => answers[i] === 'false');
  const introduction = (right: Right): string | undefined => {
    if (denied.some((one) => one === permissionOf(right))) return 'ask a cluster-admin to run ';
    const signers = governance && needsSignature(right) ? signersOf(right, governance) : undefined;
    if (signers === undefined || governance === undefined) return undefined;
    const whom = whomToAsk(governance, signers);
    const step = whom === undefined ? undefined : `ask ${whom} to run `;
    return isDown ? `when the chain is back, ${step ?? 'run '}` : step;
  };
  // The part before an offered command is its verb.
  const fitted = (part: Part, next: OfferedPart | undefined): Part => {
    const start = next?.needs && introduction(next.needs);
    if (start === undefined) return part;
    return { type: 'text', value: next?.beginsSentence ? start.charAt(0).toUpperCase() + start.slice(1) : start };
  };
  return (text) => ({ parts: partsOf(text).map((part, i, parts) => fitted(part, parts[i + 1])) });
}

function signersOf(right: Right, { orgs, live }: Governance): readonly Person[] | undefined {
  if (typeof right !== 'object') return proposersIn(orgs);
  const proposal = live.find(({ id }) => id === right.voteOn);
  return proposal && signersWith(orgs, 'member').filter((person) => awaitsVoteOf(proposal, person));
}

/** Empty if the API server does not say: the user may well have these rights. */
async function mayDo(kube: KubeApi | undefined, rights: readonly Attributes[]): Promise<readonly string[]> {
  if (kube === undefined || rights.length === 0) return [];
  const reviews = rights.map((resourceAttributes): SelfSubjectAccessReview => ({
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SelfSubjectAccessReview',
    spec: { resourceAttributes },
  }));
  const create = ['create', '--validate=false', '--output=jsonpath={.status.allowed} ', '--filename=-'];
  const output = await kube.run(create, JSON.stringify(asList(reviews))).catch(orUndefined);
  return output === undefined ? [] : utf8Decode(output).split(' ');
}
