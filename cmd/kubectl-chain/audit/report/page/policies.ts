import { approversText } from '../../../../../src/governance/approvers.ts';
import { nameAmong } from '../../../../../src/client/sentences/naming.ts';
import type { Team } from '../../../../../src/types/chain.ts';
import type { PolicySpec, ResourcePattern, Selector } from '../../../../../src/governance/policy.ts';
import { organisationsOf } from '../../../../../src/governance/replicas.ts';
import type { Trait } from '../../../../../src/types/change.ts';
import { when } from '../../../../../src/review/configuration/change-review.ts';
import { anyCompanyLines, deployerLines, placedDeployers } from '../../../../../src/review/coverage/deployers.ts';
import { protects } from '../gate/enforcement.ts';
import { passkeyLines } from '../owners.ts';
import { shortTime } from '../row.ts';
import type { Report } from '../collect.ts';
import type { VotedPolicy } from '../configuration.ts';
import { divisions, table } from './markup.ts';
import { amount, capitalised } from './words.ts';
import { markup, type Content } from '../../../../../src/text/html.ts';

const BUILT_IN_GROUP = /^[a-z]*$|\.k8s\.io$/;
const ACTS = { CREATE: 'creating', UPDATE: 'updating', DELETE: 'deleting', CONNECT: 'connecting to' } as const;
const TRAITS: Readonly<Record<Trait, string>> = {
  'replaced-pod': 'the Pod is replaced automatically',
  drain: 'it is part of a drain, and the Pod is replaced automatically',
  'empty-namespace': 'the namespace is empty',
  'no-namespaced-objects': 'it stores nothing in a namespace',
  'status-report': 'it only reports a status',
  'harmless-mutator': 'it is a mutator (which rewrites objects), and the change makes no difference to governed ones',
};
const AUTHOR_RULES = {
  org: "The author's organisation does not count.",
  person: "The author's own vote does not count.",
  none: 'The author may approve.',
} as const;

export function policySection({ summary, scope, decisions: { configuration } }: Report): Content {
  const policies = summary.policies.filter((policy) => protects(policy, configuration, scope, scope.untilMs));
  const voters = organisationsOf(configuration.validatorsAt(scope.untilMs)).map(
    (org) => `${amount(configuration.votesRequired.at(org, scope.untilMs) ?? 1, 'member')} of ${org}`,
  );
  const teams = configuration.teams.allAt(scope.untilMs).map(({ name, members }) => ({
    name,
    members: members.map((id) => nameAmong(configuration.votesRequired.names, id)),
  }));
  const rows = policies.map(({ name, spec, origin, ...last }) => {
    const exemptions = [...spec.exclude.map(selectorSentence), ...deployerSentences(spec)];
    return [
      markup`<b>${name}</b><small>since ${voteText(origin)}</small>
        ${last.proposal !== origin.proposal && markup`<small>last changed ${voteText(last)}</small>`}`,
      divisions([
        ...spec.match.map(selectorSentence),
        ...when(!spec.clusters.includes('*'), `Only in cluster ${spec.clusters.join(', ')}.`),
        ...when(spec.when !== undefined, `Only under this condition: ${spec.when}`),
      ]),
      [
        spec.mode === 'warn' && markup`<div class="caution">Not enforced: it only warns.</div>`,
        divisions([...approversOf(spec, teams, voters.length === 1), ...demandsOf(spec, voters)]),
      ],
      exemptions.length === 0 ? 'None.' : divisions(exemptions),
    ];
  });
  const repairs = summary.clusters.map((cluster) => {
    const users = configuration.clusters.at(cluster, scope.untilMs)?.recoveryUsers ?? [];
    const text = `While the gate of cluster ${cluster} is down, ${users.join(', ')} can change what the policies cover without approval. A vote must accept that afterwards.`;
    return users.length > 0 && markup`<p>${text}</p>`;
  });
  const content =
    rows.length === 0
      ? markup`<p>None at the end of the period: changes needed no approval.</p>`
      : markup`<p>These policies were in force at the end of the period. Changes that no policy covers need no approval, and neither does the routine work of Kubernetes itself. A * stands for any text.</p>
        ${table('policies', ['Policy', 'Covers', 'Requires', 'Exemptions'], rows)}
        ${voters.length !== 1 && markup`<p class="quiet">An organisation's approval takes ${voters.join(', ')}.</p>`}`;
  return markup`<section id="policies"><h2>Policies in force</h2>${content}${repairs}${passkeyPart(summary)}</section>`;
}

function passkeyPart(summary: Report['summary']): Content {
  const lines = passkeyLines(summary).map((line) => `${capitalised(line)}.`);
  if (lines.length === 0) return [];
  return markup`<h3>Passkeys</h3>
    <p>Members could vote on a web page with a passkey, such as that of a telephone. A passkey cannot show what it signs, so whoever controlled that page could have turned a member's touch into a vote on another proposal. The chain therefore limits these votes, and the full list marks each of them.</p>
    ${divisions(lines)}`;
}

/** Those in `exclude` have their sentence already. */
function deployerSentences(spec: PolicySpec): readonly string[] {
  const listed = placedDeployers({ ...spec, exclude: [] });
  return [...deployerLines(listed), ...anyCompanyLines(listed)].map((line) => `${capitalised(line)}.`);
}

const voteText = ({ since, proposal }: VotedPolicy['origin']): string =>
  `${shortTime(since)}, ${proposal === null ? 'from the start' : `by proposal/${proposal}`}`;

function approversOf({ require }: PolicySpec, teams: readonly Team[], isSole: boolean): readonly string[] {
  const { approvers, excludeAuthor } = require;
  if (approvers === undefined) return [];
  const named = teams.filter(({ name }) => approvers.some((group) => group.teams.includes(name)));
  return [
    `Approval by ${approversText(approvers)}. ${AUTHOR_RULES[isSole && excludeAuthor === 'org' ? 'person' : excludeAuthor]}`,
    ...named.map(({ name, members }) => `Team ${name}: ${members.join(', ') || 'nobody'}.`),
  ];
}

function demandsOf({ require, binding }: PolicySpec, voters: readonly string[]): readonly string[] {
  const { approvals, requiredOrgs, veto, excludeAuthor, signedAuthor, passkeys = 0 } = require;
  return [
    ...when(
      approvals > 0,
      voters.length > 1
        ? `Approval by ${amount(approvals, 'organisation')}. ${AUTHOR_RULES[excludeAuthor]}`
        : `Approval by ${voters[0]}. ${excludeAuthor === 'person' || (excludeAuthor === 'org' && require.approvers) ? 'The author counts only if there are too few others.' : 'The author counts, too.'}`,
    ),
    ...when(require.committee === true, 'Only members of the committee vote.'),
    ...when(
      requiredOrgs.length > 0 && (voters.length > 1 || approvals === 0),
      `Must agree: ${(voters.length === 1 ? voters : requiredOrgs).join(', ')}.`,
    ),
    ...when(veto.length > 0, `May veto: ${veto.join(', ')}.`),
    ...when(signedAuthor === true, 'The author must sign.'),
    ...when(passkeys > 0, `At most ${amount(passkeys, 'approval')} may come from a passkey.`),
    ...when(require.reason !== undefined, `The reason must match ${require.reason}.`),
    ...when(binding === 'result', 'A repetition or rollback may get in without a new vote.'),
  ];
}

function resourceText({ group, resource }: ResourcePattern): string {
  const name = resource.replace(/\/\*$/, '').replace(/^\*$/, 'anything');
  if (group === '*' || (BUILT_IN_GROUP.test(group) && name !== 'anything')) return name;
  return `${name} (${group || 'core'})`;
}

function selectorSentence(selector: Selector): string {
  const part = (words: string, values: readonly string[] | undefined): string =>
    values === undefined ? '' : ` ${words} ${values.join(' or ')}`;
  // The compiler reports a new field of Selector, which the sentence must not omit.
  const parts: Record<keyof Selector, string> = {
    operations: selector.operations?.map((operation) => ACTS[operation]).join(' or ') ?? 'changing',
    resources: ` ${selector.resources?.map(resourceText).join(', ') ?? 'anything'}`,
    names: part('named', selector.names),
    secretTypes: part('of the Secret type', selector.secretTypes),
    owners: part('owned by a', selector.owners),
    namespaces: part('in namespace', selector.namespaces),
    scopes: selector.scopes === undefined ? '' : ' outside of namespaces',
    paths: part('in the field', selector.paths),
    users: part('by', selector.users),
    credentials: part('with its own', selector.credentials),
    rights: part('under the right to', selector.rights),
    groups: part('by members of', selector.groups),
    traits: part(
      'if',
      selector.traits?.map((trait) => TRAITS[trait]),
    ),
  };
  return `${capitalised(Object.values(parts).join(''))}.`;
}
