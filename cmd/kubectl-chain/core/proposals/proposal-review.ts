import { approversText } from '../../../../src/governance/approvers.ts';
import { STOP_ENDS, STOP_LEAVES, stopText } from '../../../../src/governance/progress/stop.ts';
import { idOf } from '../../../../src/governance/teams/roster.ts';
import { changeTitle } from '../../../../src/codec/change-title.ts';
import { exactDuration, humanDuration } from '../output/age.ts';
import { commentsText } from './comments.ts';
import { grantsText } from './grant-lines.ts';
import type { FollowUpJson, ProposalJson } from './proposal-json.ts';
import { recreationLine } from './recreation-steps.ts';
import { rightsText } from './rights/rows.ts';
import { rollbackNote } from './rollback-notes.ts';
import { sourceText } from './source.ts';
import { printable } from '../terminal/printable.ts';
import { paintDiff, type Terminal } from '../terminal/terminal.ts';
import { rejectionLines } from './rejections.ts';

const proposalNames = (ids: readonly number[]): string => ids.map((id) => `proposal/${id}`).join(', ');

const SIGNATURE = {
  signed: ' (signed)',
  unsigned: ' (according to the cluster; not signed)',
  void: ' (signed with a key that no longer counts)',
} as const;

export function authorLine(actor: string, org: string): string {
  return org === '' ? `${actor} (no organisation is responsible for this user)` : `${actor} (${org})`;
}

/**
 * Everything that a voter should know about a proposal: who requested it, its effect, the needed votes, its deadline, and the diffs of its changes and follow-ups.
 * `config/` describes changes of the configuration. While the vote is open, what only an auditor needs is left out, unless `isFull`.
 */
export function proposalReview(
  terminal: Terminal,
  proposal: ProposalJson,
  diffs: readonly (readonly string[])[],
  summary = '',
  isFull = false,
): string {
  const { missing, grants = [], rights } = proposal;
  const now = terminal.nowMs();
  const until = (deadline: string | null): string =>
    deadline === null ? '' : `${deadline} (${left(Date.parse(deadline) - now)})`;
  const votingUntil = proposal.state === 'OPEN' ? until(proposal.deadlineVoting) : (proposal.deadlineVoting ?? '');
  const isBrief = !isFull && proposal.state === 'OPEN';
  const detail = (text: string): string => (isBrief ? '' : text);
  const claimedBy = proposal.claimedBy.join(', ');
  const fields: readonly (readonly [string, string])[] = [
    [
      'Proposal',
      isBrief
        ? briefTitle(proposal, now)
        : `proposal/${proposal.id}, instance ${proposal.instance}, ${proposal.state}${proposal.endCode === '' ? '' : ` ${proposal.endCode}`}`,
    ],
    ...stopFields(proposal),
    ['Requested by', `${authorLine(proposal.author, proposal.authorOrg)}${SIGNATURE[proposal.authorSignature]}`],
    ['Claimed by', claimedBy === proposal.author ? detail(claimedBy) : claimedBy],
    ['Reason', proposal.reason],
    ['Source', sourceText(proposal.source)],
    ...rejectionFields(proposal),
    ['Cluster', detail(proposal.cluster)],
    ['Task', proposal.task ? 'each cluster runs this Job, and all members can read its termination message' : ''],
    ['Release', proposal.release.length > 1 ? `approved together: ${proposalNames(proposal.release)}` : ''],
    ['Replaces', proposal.replaces.length > 0 ? `what is left of ${proposalNames(proposal.replaces)}` : ''],
    ['Opened', detail(`${proposal.opened} at record ${proposal.record}`)],
    ['Voting until', missing.body ? 'starts when enough organisations have the content' : detail(votingUntil)],
    // The grants say the same.
    ...(isBrief && grants.length > 0 && proposal.binding === 'result'
      ? []
      : effectFields(proposal, until(proposal.deadlineExecution))),
    [
      'Valid only for',
      proposal.caller === undefined ? '' : `user ${proposal.caller}, and whoever may impersonate this user`,
    ],
    ['Rollback', rollbackNote(proposal)],
    ...proposal.requirements
      .filter((one) => !isBrief || !isOnlyACount(one, proposal))
      .map((requirement) => ['Policy', requirementText(requirement, proposal.electors.length === 1)] as const),
    // The progress names those who only approve.
    ...proposal.votes
      .filter(({ choice, reason, frozen }) => !isBrief || choice !== 'approve' || reason !== '' || frozen)
      .map((vote) => ['Vote', voteText(vote)] as const),
    ...(proposal.laterVotes ?? []).map((vote) => ['Later vote', voteText(vote)] as const),
    ['Not voted', proposal.state === 'OPEN' && proposal.electors.length > 1 ? detail(missing.notVoted.join(', ')) : ''],
    ['Progress', proposal.progress],
    [
      'Last state',
      proposal.lastInState === null
        ? ''
        : `${proposal.lastInState.time}, height ${proposal.lastInState.height}: the proposal has ended; this is its state at that time`,
    ],
    [
      'Note',
      missing.claim
        ? `unclaimed: it can be approved only after its author runs kubectl chain claim ${proposal.id}`
        : '',
    ],
  ];
  const head = fields
    .filter(([, value]) => value !== '')
    .map(([name, value]) => `${`${name}:`.padEnd(18)}${printable(value)}\n`)
    .join('');
  const changes = proposal.changes.map((change, i) => {
    const title = `${changeTitle(change)}${change.user === '' ? '' : ` as ${change.user}`}`;
    const state = `[${change.state}${change.overtaken ? ', overtaken' : ''}]`;
    const more = isBrief ? (change.overtaken ? ` ${state}` : '') : ` ${state} digest ${change.digest}`;
    const warning = recreationLine(proposal.changes, change) + cascadeWarning(change);
    return changeReview(terminal, title + more, diffs[i] ?? [], warning);
  });
  const unnamed =
    proposal.changes.length === 0 && proposal.changeCount > 0
      ? [`\n${printable(proposal.title)}${proposal.changeCount > 1 ? ` and ${proposal.changeCount - 1} more` : ''}\n`]
      : [];
  // Before the diffs: no comment can push them off the screen.
  return [
    head,
    commentsText(proposal.comments),
    rights ? '' : grantsText(grants, isFull),
    summary,
    // A single change needs no line to set it apart.
    ...(isBrief && changes.length === 1 ? changes.map((text) => text.trimStart()) : changes),
    ...(proposal.followUps ?? []).map((one, i) => followUpReview(terminal, one, diffs[changes.length + i] ?? [])),
    ...unnamed,
    rights ? rightsText({ grants, rights }, isFull) : '',
  ].join('');
}

const voteText = ({ org, member, choice, reason, frozen }: ProposalJson['votes'][number]): string =>
  `${org}/${member}: ${choice}${reason === '' ? '' : ` (${reason})`}${frozen ? '; does not count: the key is frozen or has lost its vote' : ''}`;

function stopFields({ stop }: ProposalJson): readonly (readonly [string, string])[] {
  if (stop === undefined) return [];
  return [
    ['Stopped', `${stop.time}: it ${stopText(stop)}`],
    ['Ended', STOP_ENDS],
    ['Remains', STOP_LEAVES],
  ];
}

function briefTitle({ id, cluster, policy, deadlineVoting }: ProposalJson, nowMs: number): string {
  const ends = deadlineVoting === null ? '' : `, ends ${left(Date.parse(deadlineVoting) - nowMs)}`;
  const where = cluster === '' ? '' : `; cluster ${cluster}, policy ${policy}`;
  return `proposal/${id}, OPEN${ends}${where}`;
}

/** Then the progress says all of it: how many must approve, and who may. A sole organisation is required, and has a veto, anyway. */
function isOnlyACount(requirement: ProposalJson['requirements'][number], { electors }: ProposalJson): boolean {
  const { approvers, signedAuthor, requiredOrgs, veto, excludedOrgs = [] } = requirement;
  const named = [...requiredOrgs, ...veto].filter((org) => electors.length > 1 || org !== electors[0]);
  return approvers === undefined && signedAuthor !== true && named.length + excludedOrgs.length === 0;
}

function rejectionFields({ rejections = [], rejectedUntil }: ProposalJson): readonly (readonly [string, string])[] {
  const earlier = rejections.flatMap((one) =>
    one.votes.length === 0 ? [`proposal/${one.proposal}`] : rejectionLines(one),
  );
  return [
    ['Rejected before', earlier.length === 0 ? '' : 'this change, or another change of the same object'],
    ...earlier.map((line) => ['Rejection', line] as const),
    ['Rejected until', rejectedUntil === undefined ? '' : `${rejectedUntil}; a member can propose it again sooner`],
  ];
}

/** When an approval takes effect, or how long and for what it holds. */
function effectFields(
  { type, state, executionMs, binding, notBefore, notAfter }: ProposalJson,
  deadline: string,
): readonly (readonly [string, string])[] {
  const after = `${exactDuration(executionMs)} after ${notBefore ?? 'its approval'}`;
  const ifOpen = (text: string): string => (state === 'OPEN' ? text : '');
  if (type === 'configuration')
    return [
      ['Takes effect', state === 'APPROVED' ? deadline : ifOpen(executionMs === 0 ? 'with its approval' : after)],
    ];
  return [
    ['Valid until', deadline === '' ? ifOpen(notAfter ?? after) : deadline],
    ['Binding', binding],
  ];
}

/** Effects that no diff shows, because the API server reviews only the one object. */
export function cascadeWarning({ operation, group, resource, subresource }: Omit<FollowUpJson, 'grant'>): string {
  if (group === '' && resource === 'namespaces' && (operation === 'DELETE' || subresource === 'finalize'))
    return '! this also deletes everything in the namespace\n';
  if (group === 'apiextensions.k8s.io' && resource === 'customresourcedefinitions' && operation === 'DELETE')
    return '! this also deletes all objects of this kind, in every namespace\n';
  return '';
}

/** One change with its diff. */
export function changeReview(terminal: Terminal, title: string, diff: readonly string[], warning = ''): string {
  return `\n${printable(title)}\n${warning}${paintDiff(terminal, diff)}`;
}

export function followUpReview(terminal: Terminal, followUp: FollowUpJson, diff: readonly string[]): string {
  const loss =
    followUp.operation === 'DELETE' ? '! this deletes an object that exists today, with all data in it\n' : '';
  return changeReview(
    terminal,
    `${changeTitle(followUp)} [afterwards: ${followUp.grant}]`,
    diff,
    loss + cascadeWarning(followUp),
  );
}

function requirementText(
  {
    policy,
    approvers,
    requiredOrgs,
    veto,
    excludeAuthor,
    excludedOrgs = [],
    recused = [],
    excluded,
    signedAuthor,
    missingOrgs,
    approvedBy,
    met,
    progress,
  }: ProposalJson['requirements'][number],
  isSole: boolean,
): string {
  const ofOrgs = isSole ? progress.orgs.flatMap(({ approved }) => approved.map(({ member }) => member)) : approvedBy;
  // The groups of named approvers come before those of required organisations.
  const seated = progress.groups.slice(0, approvers?.length ?? 0).flatMap(({ approved }) => approved);
  const approving = [...new Set([...ofOrgs, ...seated.map((person) => (isSole ? person.member : idOf(person)))])];
  const needs = [
    ...(progress.needed > 0 ? [`${progress.needed} approvals`] : []),
    ...(approvers ? [approversText(approvers)] : []),
  ];
  const parts = [
    `${policy}: ${needs.join(' and ')}`,
    ...(requiredOrgs.length > 0 ? [`required ${requiredOrgs.join(', ')}`] : []),
    ...(veto.length > 0 ? [`veto ${veto.join(', ')}`] : []),
    ...(excluded === 'none' ? [] : [`without the author's ${excluded === 'org' ? 'organisation' : 'own ballot'}`]),
    ...(excluded === excludeAuthor || excluded !== 'none'
      ? []
      : ['the author may vote: there is only one organisation']),
    ...(signedAuthor === true ? ['the author must sign'] : []),
    ...(excludedOrgs.length + recused.length > 0 ? [`without ${[...excludedOrgs, ...recused].join(', ')}`] : []),
    `approved by ${approving.join(', ') || 'nobody'}${met ? ', met' : ''}`,
    ...(missingOrgs.length > 0 ? [`no consent yet of ${missingOrgs.join(', ')}`] : []),
  ];
  return parts.join('; ');
}

function left(ms: number): string {
  return ms < 0 ? 'over' : `in ${humanDuration(ms)}`;
}
