import { configTitle } from '../../../../src/client/config-title.ts';
import { personOf } from '../../../../src/governance/teams/roster.ts';
import { ageOf, humanDuration } from '../../../../src/text/durations.ts';
import type { OutputOptions, View } from '../output/print.ts';
import { printable } from '../../../../src/text/printable.ts';
import type { Terminal } from '../terminal/terminal.ts';
import type { ProposalJson } from '../../../../src/review/proposal/proposal-json.ts';
import { objectName } from '../../../../src/review/objects/names.ts';

/** More do not fit into a cell. */
const PEOPLE_MAX = 5;

function changesCell({ title, changeCount, config }: ProposalJson): string {
  const count = changeCount + config.length;
  const [first] = config;
  const shown = first === undefined ? title : configTitle(first);
  return count > 1 ? `${shown} (+${count - 1})` : shown;
}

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

function executionCell({ state, execution, notBefore, applier, stop }: ProposalJson, nowMs: number): string {
  if (state !== 'APPROVED') return '';
  if (stop !== undefined) return `${execution} (stopped)`;
  const waitMs = notBefore === undefined ? 0 : Date.parse(notBefore) - nowMs;
  const when = waitMs > 0 ? ` in ${humanDuration(waitMs)}` : '';
  return (
    execution.replace('READY', (ready) => ready + when) +
    (applier !== undefined && execution.includes('READY') ? ` (only ${applier})` : '')
  );
}

/** The next deadline: of the vote, or of the use of the approval. */
function deadlineCell({ state, execution, deadlineVoting, deadlineExecution }: ProposalJson, nowMs: number): string {
  const isUsable = state === 'APPROVED' && execution.includes('READY');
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
    { header: 'CHANGE', cell: changesCell },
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

/** Keeps the number of further changes at the end. */
function clipped(text: string, columns: number): string {
  const shown = printable(text);
  const end = `...${/ \(\+\d{1,5}\)$/.exec(shown)?.[0] ?? ''}`;
  return shown.length <= columns ? shown : shown.slice(0, columns - end.length).toWellFormed() + end;
}

/** A list has only the title of a proposal, as `changeTitle` writes it. */
function briefChanges(proposal: ProposalJson): string {
  const cell = changesCell(proposal);
  const [, operation, resource = '', group = '', subresource = '', name = ''] =
    /^([A-Z]+) ([^ ./]+)\.?([^ /]*)\/?(\S*) (.*)$/.exec(cell) ?? [];
  if (operation === undefined) return cell;
  return `${operation.toLowerCase()} ${objectName({ group, resource, subresource, namespace: '', name: '' })}${name}`;
}

/** A proposal stays APPROVED after its changes were applied, or its approval has lapsed. */
function briefState({ state, execution, stop }: ProposalJson): string {
  if (state !== 'APPROVED' || execution === '' || execution === 'READY') return state;
  return stop !== undefined ? 'STOPPED' : execution.includes(',') ? 'PARTLY USED' : execution;
}

function briefVotes({ requirements, missing }: ProposalJson): string {
  const [most] = requirements.map(({ progress }) => progress).toSorted((a, b) => b.missing - a.missing);
  if (missing.claim) return missing.reason ? 'no reason' : 'unclaimed';
  if (most === undefined) return '';
  if (most.groups.length === 0) return `${most.given} of ${most.needed}`;
  return most.missing === 0 ? 'enough' : `needs ${most.missing}`;
}

/** Within 100 columns. */
const briefView: View<ProposalJson> = {
  ...proposalView,
  columns: [
    { header: 'ID', cell: ({ id }) => String(id) },
    { header: 'STATE', cell: briefState, watchWidth: 'UNAVAILABLE'.length },
    { header: 'AGE', cell: ({ opened }, nowMs) => ageOf(opened, nowMs) },
    { header: 'AUTHOR', cell: ({ author }) => clipped(author.replace(/^system:serviceaccount:/, ''), 15) },
    { header: 'CHANGE', cell: (proposal) => clipped(briefChanges(proposal), 39) },
    { header: 'VOTES', cell: briefVotes },
  ],
};

/** A terminal gets the few columns that people need. A pipe and each `-o` format get all. */
export const proposalViewFor = (
  { isStdoutTerminal }: Pick<Terminal, 'isStdoutTerminal'>,
  { output }: OutputOptions,
): View<ProposalJson> => (isStdoutTerminal && output === undefined ? briefView : proposalView);
