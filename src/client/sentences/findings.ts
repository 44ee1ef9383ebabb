import type { Finding, FindingKind } from '../../modules/findings/types.ts';
import { objectName } from './objects.ts';
import { command, joined, named, say, words, type Sentence } from '../../text/sentence.ts';
import { ofCluster, type Naming } from './naming.ts';
import { toPropose } from '../problems/problem.ts';

type Found = Pick<Finding, 'id' | 'kind' | 'subject' | 'state' | 'objects'> & { readonly cluster: string };

const NAMED_MAX = 3;

/** They are about the gate itself. To ratify a missing webhook would be to accept it. */
export const GATE_FINDINGS: readonly FindingKind[] = ['webhook', 'canary', 'guard'];

export const WHAT_HAPPENED: Readonly<Record<FindingKind, string>> = {
  webhook: 'the gate was removed or altered',
  canary: 'the gate failed a test',
  unattributed: 'something changed without a record',
  'failed-open': 'a change got in while the gate was not answering',
  unasked: 'changes could get in without passing the gate',
  impersonation: 'somebody acted under the name of an exempt program',
  guard: 'the protection of the gate was removed or altered',
  'refused-write': 'an organisation tried to store a change that the others refused',
};

const STATES: Readonly<Record<Finding['state'], string>> = {
  SEEN: ' is not confirmed yet',
  CONFIRMED: '',
  RATIFIED: ' was accepted by a vote',
  REPAIRED: ' is resolved',
};

/** `finding/1: something changed without a record (configmap shop/prices)`. Each cluster numbers its own findings. */
export function foundSentence({ id, cluster, kind, subject, state, objects }: Found, n: Naming): Sentence {
  const names = [...new Set(objects.map((object) => objectName({ ...object, subresource: '' })))];
  // The subject of the other kinds is a webhook, a user or an organisation.
  const shown = [...(subject === 'objects' || subject === '' ? [] : [subject]), ...names.slice(0, NAMED_MAX)];
  const more = names.length > NAMED_MAX ? say` and more` : '';
  const which = shown.length === 0 ? '' : say` (${joined(shown.map(named), ', ')}${more})`;
  return say`finding/${id}${ofCluster(cluster, n)}${words(STATES[state])}: ${words(WHAT_HAPPENED[kind])}${which}`;
}

export const isRatifiable = ({ kind, state }: Pick<Found, 'kind' | 'state'>): boolean =>
  state === 'CONFIRMED' && !GATE_FINDINGS.includes(kind);

/** The next step for an open finding. */
export function findingCommand(finding: Omit<Found, 'subject' | 'objects'>, n: Naming): Sentence {
  const which = `${finding.id}${n.namesClusters ? ` --cluster-name ${finding.cluster}` : ''}`;
  return isRatifiable(finding) ? toPropose(`ratify ${which}`) : command(`kubectl chain show finding/${which}`);
}

/** An open finding with its next step. */
export function findingAdvice(finding: Found & Pick<Finding, 'detail'>, n: Naming): Sentence {
  const [what, step] = [foundSentence(finding, n), findingCommand(finding, n)];
  if (!isRatifiable(finding)) return say`${what}: ${finding.detail}; for details: ${step}`;
  return finding.kind === 'unattributed' && finding.subject === 'objects'
    ? say`${what}. It may be a colleague's repair during an outage, so ask before you revert it. To review it and vote to keep it: ${step}`
    : say`${what}: ${finding.detail}; correct it, or accept it: ${step}`;
}
