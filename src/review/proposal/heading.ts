import { allOf } from '../../codec/english.ts';
import { approversText } from '../../governance/approvers.ts';
import { STOP_ENDS, STOP_LEAVES, stopText } from '../../governance/progress/stop.ts';
import { idOf } from '../../governance/teams/roster.ts';
import { exactDuration, humanDuration } from '../../text/durations.ts';
import type { ProposalJson } from './proposal-json.ts';
import { sourceText } from './source.ts';
import { printable } from '../../text/printable.ts';
import { rejectionLines } from '../context/rejections.ts';
import { COLUMNS } from '../../text/terminal.ts';
import { rows } from '../../text/terminal.ts';
import { patternsOf, reasonText } from '../../governance/reasons/required.ts';

const proposalNames = (ids: readonly number[]): string => ids.map((id) => `proposal/${id}`).join(', ');

const SIGNATURE = {
  signed: ' (signed)',
  unsigned: ' (according to the cluster; not signed)',
  void: ' (signed with a key that no longer counts)',
} as const;

export function authorLine(actor: string, org: string): string {
  return org === '' ? `${actor} (not a member)` : `${actor} (${org})`;
}

/** Who proposes what and why, and where the vote stands. What only an auditor needs is left out, unless `isFull`. */
export function headingText(proposal: ProposalJson, counts: string, now: number, isFull: boolean): string {
  const { missing, grants = [] } = proposal;
  const until = (deadline: string | null): string =>
    deadline === null ? '' : `${deadline} (${left(Date.parse(deadline) - now)})`;
  const votingUntil = proposal.state === 'OPEN' ? until(proposal.deadlineVoting) : (proposal.deadlineVoting ?? '');
  const isBrief = !isFull && proposal.state === 'OPEN';
  const detail = (text: string): string => (isFull ? text : '');
  const claimedBy = proposal.claimedBy.join(', ');
  const fields: readonly (readonly [string, string])[] = [
    ['Proposal', detail(`proposal/${proposal.id}, instance ${proposal.instance}, ${stateText(proposal)}`)],
    ...stopFields(proposal),
    [
      'Requested by',
      detail(`${authorLine(proposal.author, proposal.authorOrg)}${SIGNATURE[proposal.authorSignature]}`),
    ],
    [
      'Claimed by',
      [proposal.author, `${proposal.authorOrg}/${proposal.author}`].includes(claimedBy) ? detail(claimedBy) : claimedBy,
    ],
    ['Reason', detail(proposal.reason)],
    ['Changes', detail(counts)],
    // While the brake holds, a warning says more.
    ['Passes', proposal.brakeWarnings ? '' : (proposal.passesBrakes?.map((id) => `brake/${id}`).join(', ') ?? '')],
    ['Source', sourceText(proposal.source)],
    ...rejectionFields(proposal),
    ['Cluster', detail(proposal.cluster)],
    ['Task', proposal.task ? 'each cluster runs this Job, and all members can read its termination message' : ''],
    ['Release', proposal.release.length > 1 ? `approved together: ${proposalNames(proposal.release)}` : ''],
    ['Replaces', proposal.replaces.length > 0 ? `the remaining changes of ${proposalNames(proposal.replaces)}` : ''],
    ['Opened', isBrief ? '' : `${proposal.opened} at record ${proposal.record}`],
    ['Voting until', missing.body ? 'voting starts once enough organisations have the content' : detail(votingUntil)],
    // The rights say the same.
    ...(isBrief && grants.length > 0 ? [] : effectFields(proposal, until(proposal.deadlineExecution))),
    [
      'Valid only for',
      proposal.caller === undefined ? '' : `user ${proposal.caller}, and whoever may impersonate this user`,
    ],
    ...proposal.requirements
      .filter((one) => isFull || !isOnlyACount(one, proposal))
      .map((requirement) => ['Policy', requirementText(requirement, proposal.electors.length === 1)] as const),
    // The progress names those who only approve.
    ...proposal.votes
      .filter(({ choice, reason, frozen }) => !isBrief || choice !== 'approve' || reason !== '' || frozen)
      .map((vote) => ['Vote', voteText(vote)] as const),
    ...(proposal.laterVotes ?? []).map((vote) => ['Later vote', voteText(vote)] as const),
    ['Not voted', proposal.state === 'OPEN' && proposal.electors.length > 1 ? detail(missing.notVoted.join(', ')) : ''],
    ['Progress', detail(proposal.progress)],
    [
      'Last state',
      proposal.lastInState === null
        ? ''
        : `${proposal.lastInState.time}, height ${proposal.lastInState.height}: the proposal has ended; this is its state at that time`,
    ],
    ['Note', missing.claim ? claimNote(proposal) : ''],
  ];
  const named = fields
    .filter(([, value]) => value !== '')
    .map(([name, value]) => `${`${name}:`.padEnd(18)}${printable(value)}`);
  return [...(isFull ? [] : firstLines(proposal, counts, now)), ...named].map((line) => `${line}\n`).join('');
}

const claimNote = ({ id, missing, requirements }: ProposalJson): string =>
  missing.reason
    ? `it needs ${reasonText(patternsOf(requirements))}: kubectl chain claim ${id} --reason TEXT`
    : `unclaimed: it can be approved only after its author runs kubectl chain claim ${id}`;

const stateText = ({ state, endCode }: ProposalJson): string => `${state} ${endCode}`.trimEnd();

const voteText = ({ org, member, choice, reason, frozen }: ProposalJson['votes'][number]): string =>
  `${org}/${member}: ${choice}${reason === '' ? '' : ` (${reason})`}${frozen ? '; does not count: the key is frozen or may no longer vote' : ''}`;

function stopFields({ stop }: ProposalJson): readonly (readonly [string, string])[] {
  if (stop === undefined) return [];
  return [
    ['Stopped', `${stop.time}: it ${stopText(stop)}`],
    ['Ended', STOP_ENDS],
    ['Remains', STOP_LEAVES],
  ];
}

/** The author chooses the reason, so nothing follows it on its line, and its further rows are quoted. */
function firstLines(proposal: ProposalJson, counts: string, nowMs: number): readonly string[] {
  const { id, reason, cluster, state, execution, progress, deadlineVoting } = proposal;
  const title = rows(printable(`proposal/${id} by ${authorText(proposal)}`), reason && `: ${reason}`, '  | ');
  const ends = deadlineVoting === null ? '' : ` (ends ${left(Date.parse(deadlineVoting) - nowMs)})`;
  const used = state === 'APPROVED' && execution !== '' ? ` (${execution})` : '';
  const votes = state === 'OPEN' ? `Votes: ${progress}${ends}` : `${stateText(proposal)}${used}. Votes: ${progress}`;
  const what = cluster === '' ? counts : counts === '' ? `In cluster ${cluster}` : `${counts} in cluster ${cluster}`;
  const parts = [what, votes].filter((part) => part !== '');
  const joined = parts.join('. ');
  return [...title, ...(joined.length <= COLUMNS ? [joined] : parts).flatMap((line) => rows('', line))];
}

function authorText({ author, authorOrg, authorSignature, electors }: ProposalJson): string {
  const isSoleOrg = electors.length === 1 && electors[0] === authorOrg;
  const isMember = authorSignature === 'signed' && author.startsWith(`${authorOrg}/`);
  if (isMember) return isSoleOrg ? author.slice(authorOrg.length + 1) : author;
  return (
    (isSoleOrg ? author : authorLine(author, authorOrg)) +
    (authorSignature === 'signed' ? '' : SIGNATURE[authorSignature])
  );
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
    ['Rejected before', earlier.length === 0 ? '' : 'this change, or another change to the same object'],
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
      [
        'Takes effect',
        state === 'APPROVED' ? deadline : ifOpen(executionMs === 0 ? 'as soon as it is approved' : after),
      ],
    ];
  return [
    ['Valid until', deadline === '' ? ifOpen(notAfter ?? after) : deadline],
    ['Binding', binding],
  ];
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
    reason,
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
    `${policy}: ${allOf(needs)}`,
    ...(requiredOrgs.length > 0 ? [`required ${requiredOrgs.join(', ')}`] : []),
    ...(veto.length > 0 ? [`veto ${veto.join(', ')}`] : []),
    ...(excluded === 'none' ? [] : [`not counting the author's ${excluded === 'org' ? 'organisation' : 'own vote'}`]),
    ...(excluded === excludeAuthor || excluded !== 'none'
      ? []
      : ['the author may vote: there is only one organisation']),
    ...(signedAuthor === true ? ['the author must sign'] : []),
    ...(reason === undefined ? [] : [reasonText([reason])]),
    ...(excludedOrgs.length + recused.length > 0 ? [`not counting ${[...excludedOrgs, ...recused].join(', ')}`] : []),
    `approved by ${approving.join(', ') || 'nobody'}${met ? ', met' : ''}`,
    ...(missingOrgs.length > 0 ? [`still needs the consent of ${missingOrgs.join(', ')}`] : []),
  ];
  return parts.join('; ');
}

function left(ms: number): string {
  return ms < 0 ? 'over' : `in ${humanDuration(ms)}`;
}
