import { allOf, counted, someOf } from '../../codec/english.ts';
import { approversText } from '../../governance/approvers.ts';
import { STOP_ENDS, STOP_LEAVES, stopText } from '../../governance/progress/stop.ts';
import { idOf } from '../../governance/teams/roster.ts';
import { exactDuration, humanDuration } from '../../text/durations.ts';
import { outcomeText } from './outcome.ts';
import type { ProposalJson } from './proposal-json.ts';
import { sourceText } from './source.ts';
import { named, say, type Text } from '../../text/sentence.ts';
import { inline } from '../../text/terminal.ts';
import { patternsOf, reasonText } from '../../governance/reasons/required.ts';
import { nameAmong } from '../../client/sentences/naming.ts';
import { capText } from '../../client/sentences/voting-page.ts';

/** Who proposes what and why, and where the vote stands. */
export interface Heading {
  /** For example "proposal/7 by bob". Empty for a draft, and in a full review, which has fields instead. */
  readonly title: Text;
  /** The author's words, which follow the title. */
  readonly reason: string;
  /** What it changes and where, and then how the vote stands. */
  readonly summary: readonly Text[];
  readonly fields: readonly Field[];
  /** The long reasons of the author and of those who approve. They belong below the risks, which they would push down. */
  readonly longReasons: readonly Text[];
  /** What it changes, if no node has its list of changes. */
  readonly unlisted: Text;
}

interface Field {
  /** Programs and tests rely on it; the label may change. */
  readonly kind: keyof typeof LABELS;
  readonly label: string;
  readonly text: Text;
}

const LABELS = {
  proposal: 'Proposal',
  stopped: 'Stopped',
  ended: 'Ended',
  remains: 'Remains',
  author: 'Requested by',
  claimants: 'Claimed by',
  reason: 'Reason',
  changes: 'Changes',
  'passed-brakes': 'Passes',
  source: 'Source',
  'rejected-until': 'Rejected until',
  cluster: 'Cluster',
  task: 'Task',
  release: 'Release',
  replaces: 'Replaces',
  opened: 'Opened',
  'voting-until': 'Voting until',
  'takes-effect': 'Takes effect',
  'valid-until': 'Valid until',
  binding: 'Binding',
  caller: 'Valid only for',
  policy: 'Policy',
  passkeys: 'Passkeys',
  'voting-page': 'Voting page',
  vote: 'Vote',
  'later-vote': 'Later vote',
  'not-voted': 'Not voted',
  progress: 'Progress',
  'last-state': 'Last state',
  'needs-claim': 'Note',
} as const;

/** A row without a value is left out. */
type Row = readonly [Field['kind'], string];

const REASON_ABOVE_RISKS_MAX = 160;

const proposalNames = (ids: readonly number[]): string => ids.map((id) => `proposal/${id}`).join(', ');

const SIGNATURE = {
  signed: ' (signed)',
  unsigned: ' (according to the cluster; not signed)',
  void: ' (signed with a key that no longer counts)',
} as const;

export function authorLine(actor: string, org: string, orgs: readonly string[] = []): string {
  if (orgs.length === 1 && orgs[0] === org) return nameAmong(orgs, actor);
  return org === '' ? `${actor} (not a member)` : `${actor} (${org})`;
}

const whatText = (counts: string, cluster: string): readonly Text[] => {
  if (cluster === '') return counts === '' ? [] : [counts];
  return [counts === '' ? say`In cluster ${named(cluster)}` : say`${counts} in cluster ${named(cluster)}`];
};

export const draftHeading = (counts = '', cluster = ''): Heading => ({
  title: '',
  reason: '',
  summary: whatText(counts, cluster),
  fields: [],
  longReasons: [],
  unlisted: '',
});

/** What only an auditor needs is left out, unless `isFull`. */
export function headingOf(
  proposal: ProposalJson,
  counts: string,
  nowMs: number,
  { isFull, hasRisks }: { readonly isFull: boolean; readonly hasRisks: boolean },
): Heading {
  const { id, reason, cluster, changes, changeCount } = proposal;
  const isLong = (text: string): boolean => !isFull && hasRisks && shownLength(text) > REASON_ABOVE_RISKS_MAX;
  const moved = proposal.votes.filter((vote) => vote.choice === 'approve' && isLong(vote.reason));
  const votes = proposal.votes.map((vote) => (moved.includes(vote) ? { ...vote, reason: '' } : vote));
  return {
    title: isFull ? '' : say`proposal/${id} by ${named(authorText(proposal))}`,
    reason: isFull || isLong(reason) ? '' : reason,
    summary: isFull ? [] : [...whatText(counts, cluster), standingText(proposal, nowMs)],
    fields: rowsOf({ ...proposal, votes }, counts, nowMs, isFull)
      .filter(([, text]) => text !== '')
      .map(([kind, text]) => ({ kind, label: LABELS[kind], text })),
    longReasons: [
      ...(isLong(reason) ? [say`Reason: ${reason}`] : []),
      ...moved.map(
        (vote) => say`${named(nameAmong(proposal.electors, `${vote.org}/${vote.member}`))} approves: ${vote.reason}`,
      ),
    ],
    unlisted: changes.length === 0 && changeCount > 0 ? someOf([proposal.title], 1, changeCount) : '',
  };
}

/** Each character that must be escaped takes several columns. */
const shownLength = (text: string): number => inline(text).length;

function rowsOf(proposal: ProposalJson, counts: string, now: number, isFull: boolean): readonly Row[] {
  const { missing, grants = [], rejectedUntil } = proposal;
  const until = (deadline: string | null): string =>
    deadline === null ? '' : `${deadline} (${left(Date.parse(deadline) - now)})`;
  const votingUntil = proposal.state === 'OPEN' ? until(proposal.deadlineVoting) : (proposal.deadlineVoting ?? '');
  const isBrief = !isFull && proposal.state === 'OPEN';
  const detail = (text: string): string => (isFull ? text : '');
  const claimedBy = proposal.claimedBy.join(', ');
  const claimants = proposal.claimedBy.map((id) => nameAmong(proposal.electors, id)).join(', ');
  return [
    ['proposal', detail(`proposal/${proposal.id}, instance ${proposal.instance}, ${stateText(proposal)}`)],
    ...stopFields(proposal),
    [
      'author',
      detail(
        `${authorLine(proposal.author, proposal.authorOrg, proposal.electors)}${SIGNATURE[proposal.authorSignature]}`,
      ),
    ],
    [
      'claimants',
      [proposal.author, `${proposal.authorOrg}/${proposal.author}`].includes(claimedBy) ? detail(claimants) : claimants,
    ],
    ['reason', detail(proposal.reason)],
    ['changes', detail(counts)],
    // While the brake holds, a warning says more.
    [
      'passed-brakes',
      proposal.brakeWarnings ? '' : (proposal.passesBrakes?.map((id) => `brake/${id}`).join(', ') ?? ''),
    ],
    ['source', sourceText(proposal.source)],
    ['rejected-until', rejectedUntil === undefined ? '' : `${rejectedUntil}; a member can propose it again sooner`],
    ['cluster', detail(proposal.cluster)],
    ['task', proposal.task ? 'each cluster runs this Job, and all members can read its termination message' : ''],
    ['release', proposal.release.length > 1 ? `approved together: ${proposalNames(proposal.release)}` : ''],
    ['replaces', proposal.replaces.length > 0 ? `the remaining changes of ${proposalNames(proposal.replaces)}` : ''],
    ['opened', isBrief ? '' : `${proposal.opened} at record ${proposal.record}`],
    ['voting-until', missing.body ? 'voting starts once enough organisations have the content' : detail(votingUntil)],
    // The rights say the same.
    ...(isBrief && grants.length > 0 ? [] : effectFields(proposal, until(proposal.deadlineExecution))),
    ['caller', proposal.caller === undefined ? '' : `user ${proposal.caller}, and whoever may impersonate this user`],
    ...proposal.requirements
      .filter((one) => isFull || !isOnlyACount(one, proposal))
      .map((requirement) => ['policy', requirementText(requirement, proposal.electors)] as const),
    ...passkeyFields(proposal, isFull),
    // The progress names those who only approve.
    ...proposal.votes
      .filter(({ choice, reason, frozen }) => !isBrief || choice !== 'approve' || reason !== '' || frozen)
      .map((vote) => ['vote', voteText(vote, proposal)] as const),
    ...(proposal.laterVotes ?? []).map((vote) => ['later-vote', voteText(vote, proposal)] as const),
    ['not-voted', proposal.state === 'OPEN' && proposal.electors.length > 1 ? detail(missing.notVoted.join(', ')) : ''],
    ['progress', detail(proposal.progress)],
    [
      'last-state',
      proposal.lastInState === null
        ? ''
        : `${proposal.lastInState.time}, height ${proposal.lastInState.height}: the proposal has ended; this is its state at that time`,
    ],
    ['needs-claim', missing.claim ? claimNote(proposal) : ''],
  ];
}

const claimNote = ({ id, missing, requirements }: ProposalJson): string =>
  missing.reason
    ? `it needs ${reasonText(patternsOf(requirements))}: kubectl chain claim ${id} --reason TEXT`
    : `unclaimed: it can be approved only after its author runs kubectl chain claim ${id}`;

const stateText = ({ state, endCode }: ProposalJson): string => `${state} ${endCode}`.trimEnd();

const voteText = (
  { org, member, choice, reason, frozen, passkey }: ProposalJson['votes'][number],
  { electors }: ProposalJson,
): string =>
  `${nameAmong(electors, `${org}/${member}`)}: ${choice}${passkey ? ', with a passkey' : ''}${reason === '' ? '' : ` (${reason})`}${frozen ? '; does not count: the key is frozen or may no longer vote' : ''}`;

function passkeyFields({ passkeys, state, electors }: ProposalJson, isFull: boolean): readonly Row[] {
  if (passkeys === undefined || (state !== 'OPEN' && !isFull)) return [];
  return [
    ['passkeys', capText(passkeys.cap)],
    ...passkeys.pages.map(({ org, url }): Row => ['voting-page', electors.length > 1 ? `${url} (for ${org})` : url]),
  ];
}

function stopFields({ stop, electors }: ProposalJson): readonly Row[] {
  if (stop === undefined) return [];
  return [
    ['stopped', `${stop.time}: it ${stopText(stop, (id) => nameAmong(electors, id))}`],
    ['ended', STOP_ENDS],
    ['remains', STOP_LEAVES],
  ];
}

function standingText(proposal: ProposalJson, nowMs: number): Text {
  const { state, progress, deadlineVoting } = proposal;
  const ends = deadlineVoting === null ? '' : ` (ends ${left(Date.parse(deadlineVoting) - nowMs)})`;
  return state === 'OPEN' ? say`Votes: ${progress}${ends}` : say`${outcomeText(proposal)} Votes: ${progress}`;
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
  const { approvers, signedAuthor, requiredOrgs, veto, excludedOrgs = [], progress } = requirement;
  const named = [...requiredOrgs, ...veto].filter((org) => electors.length > 1 || org !== electors[0]);
  const isTold = approvers === undefined || progress.groups[0]?.team !== undefined;
  return isTold && signedAuthor !== true && named.length + excludedOrgs.length === 0;
}

/** When an approval takes effect, or how long and for what it holds. */
function effectFields(
  { type, state, executionMs, binding, notBefore, notAfter }: ProposalJson,
  deadline: string,
): readonly Row[] {
  const after = `${exactDuration(executionMs)} after ${notBefore ?? 'its approval'}`;
  const ifOpen = (text: string): string => (state === 'OPEN' ? text : '');
  if (type === 'configuration')
    return [
      [
        'takes-effect',
        state === 'APPROVED' ? deadline : ifOpen(executionMs === 0 ? 'as soon as it is approved' : after),
      ],
    ];
  return [
    ['valid-until', deadline === '' ? ifOpen(notAfter ?? after) : deadline],
    ['binding', binding],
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
  electors: readonly string[],
): string {
  const isSole = electors.length === 1;
  const ofOrgs = isSole ? progress.orgs.flatMap(({ approved }) => approved.map(({ member }) => member)) : approvedBy;
  // The groups of named approvers come before those of required organisations.
  const seated = progress.groups
    .slice(0, progress.groups[0]?.team ? 1 : (approvers?.length ?? 0))
    .flatMap(({ approved }) => approved);
  const approving = [...new Set([...ofOrgs, ...seated.map((person) => (isSole ? person.member : idOf(person)))])];
  const needs = [
    ...(progress.needed > 0
      ? [counted(progress.needed, 'approval') + (progress.committee ? ' of the committee' : '')]
      : []),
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
    ...(excludedOrgs.length + recused.length > 0
      ? [`not counting ${[...excludedOrgs, ...recused.map((id) => nameAmong(electors, id))].join(', ')}`]
      : []),
    `approved by ${approving.join(', ') || 'nobody'}${met ? ', met' : ''}`,
    ...(missingOrgs.length > 0 ? [`still needs the consent of ${missingOrgs.join(', ')}`] : []),
  ];
  return parts.join('; ');
}

function left(ms: number): string {
  return ms < 0 ? 'over' : `in ${humanDuration(ms)}`;
}
