import { configNaming, configTitle } from '../../../../src/client/config-title.ts';
import { objectName } from '../../../../src/client/sentences/objects.ts';
import { personOf } from '../../../../src/governance/teams/roster.ts';
import { ageOf, humanDuration } from '../../../../src/text/durations.ts';
import type { OutputOptions, View } from '../output/print.ts';
import type { Terminal } from '../terminal/terminal.ts';
import { executionText, type ProposalJson } from '../../../../src/review/proposal/proposal-json.ts';
import { inline } from '../../../../src/text/terminal.ts';
import { titledChange } from '../../../../src/codec/change-title.ts';
import { shortUser } from '../../../../src/governance/accounts.ts';
import { nameAmong, type Naming } from '../../../../src/client/sentences/naming.ts';
import { totalOf } from '../../../../src/governance/progress/progress.ts';

/** More do not fit into a cell. */
const PEOPLE_MAX = 5;

function othersText({ changeCount, config }: ProposalJson): string {
  const others = changeCount + config.length - 1;
  return others > 0 ? ` (+${others})` : '';
}

const firstChange = ({ title, config: [first] }: ProposalJson, n?: Naming): string =>
  first === undefined ? title : configTitle(first, n);

/** Counts people where only one organisation votes. */
function missingApprovals({ electors, missing, requirements }: ProposalJson): readonly string[] {
  const count = Math.max(
    0,
    ...requirements.map(({ progress, approvers }) =>
      approvers === undefined ? progress.needed - progress.given : progress.missing,
    ),
  );
  const names = electors.length > 1 ? missing.notVoted : missing.people.map((id) => personOf(id).member);
  const among = electors.length === 1 && names.length > PEOPLE_MAX ? `${names.length} members` : names.join(',');
  return count > 0 ? [`${count} of ${among || 'nobody'}`] : [];
}

function missingCell(proposal: ProposalJson): string {
  const { id, state, missing, release } = proposal;
  if (state !== 'OPEN') return '';
  const parts = [
    ...(missing.claim ? ['author'] : []),
    ...(missing.body ? ['body'] : []),
    ...missingApprovals(proposal),
    ...(missing.requiredOrgs.length > 0 ? [`required ${missing.requiredOrgs.join(',')}`] : []),
  ];
  // A release waits until the votes suffice in all its clusters.
  const others = release.filter((other) => other !== id).map((other) => `proposal/${other}`);
  return (parts.length > 0 ? parts : others).join('; ');
}

const isReady = ({ executionCounts }: ProposalJson): boolean => executionCounts.READY !== undefined;

function executionCell(proposal: ProposalJson, nowMs: number): string {
  const { state, execution, executionCounts, notBefore, applier, stop } = proposal;
  if (state !== 'APPROVED') return '';
  if (stop !== undefined) return `${execution} (stopped)`;
  const waitMs = notBefore === undefined ? 0 : Date.parse(notBefore) - nowMs;
  const text = executionText(executionCounts, waitMs > 0 ? ` in ${humanDuration(waitMs)}` : '');
  return applier !== undefined && isReady(proposal) ? `${text} (only ${applier})` : text;
}

/** The next deadline: of the vote, or of the use of the approval. */
function deadlineCell(proposal: ProposalJson, nowMs: number): string {
  const { state, deadlineVoting, deadlineExecution } = proposal;
  const isUsable = state === 'APPROVED' && isReady(proposal);
  const deadline = state === 'OPEN' ? deadlineVoting : isUsable ? deadlineExecution : null;
  if (deadline === null) return '';
  const left = Date.parse(deadline) - nowMs;
  return left < 0 ? 'over' : humanDuration(left);
}

/** A proposal as a line of a table. */
export const proposalView: View<ProposalJson> = {
  kind: 'Proposal',
  name: ({ id }) => `proposal/${id}`,
  columns: [
    { header: 'ID', cell: ({ id }) => String(id) },
    { header: 'STATE', cell: ({ state }) => state, watchWidth: 'UNAVAILABLE'.length },
    { header: 'EXECUTION', cell: executionCell },
    { header: 'AGE', cell: ({ opened }, nowMs) => ageOf(opened, nowMs) },
    { header: 'AUTHOR', cell: ({ author }) => author },
    { header: 'CHANGE', cell: (proposal) => firstChange(proposal) + othersText(proposal) },
    { header: 'POLICY', cell: ({ policy }) => policy },
    {
      header: 'VOTES',
      cell: ({ votes, laterVotes = [], electors }) =>
        [...votes, ...laterVotes]
          .map(({ org, member, choice }) => `${electors.length > 1 ? org : member}:${choice}`)
          .join(','),
      watchWidth: 44,
    },
    { header: 'MISSING', cell: missingCell },
    { header: 'DEADLINE', cell: deadlineCell },
    { header: 'COMMENTS', cell: ({ comments }) => String(comments.length), isWide: true },
    { header: 'CLAIMED-BY', cell: ({ claimedBy }) => claimedBy.join(','), isWide: true },
    { header: 'END-CODE', cell: ({ endCode }) => endCode, isWide: true },
    { header: 'CLUSTER', cell: ({ cluster }) => cluster, isWide: true },
    { header: 'DIGEST', cell: ({ digest }) => digest.slice(0, 16), isWide: true },
    { header: 'PROGRESS', cell: ({ progress }) => progress },
  ],
};

/** `end` stays whole. */
function clipped(text: string, columns: number, end = ''): string {
  const [shown, room] = [inline(text), columns - end.length];
  return (shown.length <= room ? shown : `${shown.slice(0, room - '...'.length).toWellFormed()}...`) + end;
}

function briefChange(proposal: ProposalJson): string {
  const change = proposal.config.length === 0 ? titledChange(proposal.title) : undefined;
  return change
    ? `${change.operation.toLowerCase()} ${objectName(change)}`
    : firstChange(proposal, configNaming(proposal.electors, proposal.config));
}

/** A proposal stays APPROVED after its changes were applied, or its approval has lapsed. */
function briefState({ state, execution, executionCounts, stop }: ProposalJson): string {
  if (state !== 'APPROVED' || execution === '' || execution === 'READY') return state;
  return stop !== undefined ? 'STOPPED' : Object.keys(executionCounts).length > 1 ? 'PARTLY USED' : execution;
}

function briefVotes({ requirements, missing }: ProposalJson): string {
  const [most] = requirements.map(({ progress }) => progress).toSorted((a, b) => b.missing - a.missing);
  if (missing.claim) return missing.reason ? 'no reason' : 'unclaimed';
  if (most === undefined) return '';
  const { given, needed } = totalOf(most);
  const isOfTeam = most.needed === 0 && most.groups.every(({ team }) => team !== undefined);
  if (most.groups.length === 0 || isOfTeam) return `${given} of ${needed}`;
  return most.missing === 0 ? 'enough' : `needs ${most.missing}`;
}

/** Within 100 columns. */
const briefView: View<ProposalJson> = {
  ...proposalView,
  columns: [
    { header: 'ID', cell: ({ id }) => String(id) },
    { header: 'STATE', cell: briefState, watchWidth: 'UNAVAILABLE'.length },
    { header: 'AGE', cell: ({ opened }, nowMs) => ageOf(opened, nowMs) },
    { header: 'AUTHOR', cell: ({ author, electors }) => clipped(nameAmong(electors, shortUser(author)), 15) },
    { header: 'CHANGE', cell: (proposal) => clipped(briefChange(proposal), 39, othersText(proposal)) },
    { header: 'VOTES', cell: briefVotes },
  ],
};

/** A terminal gets the few columns that people need. A pipe and each `-o` format get all. */
export const proposalViewFor = (
  { isStdoutTerminal }: Pick<Terminal, 'isStdoutTerminal'>,
  { output }: OutputOptions,
): View<ProposalJson> => (isStdoutTerminal && output === undefined ? briefView : proposalView);
