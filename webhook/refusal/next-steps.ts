import { allOf, someOf } from '../../src/codec/english.ts';
import { mayBeDebugCopy, repeatsDifferently } from '../../src/change/index.ts';
import { registry } from '../../src/errors/registry.ts';
import { awaitsClaim, isSamePerson, type Person } from '../../src/governance/author.ts';
import { claimText, progressText } from '../../src/governance/progress/text.ts';
import { losesContents } from '../../src/governance/transitions.ts';
import type { Proposal } from '../../src/modules/proposals/types.ts';
import type { Refused, Sender } from '../../src/ports/admission-ledger.ts';
import type { ChangeAttributes } from '../../src/types/change.ts';
import type { Progress } from '../../src/types/progress.ts';
import { helmCommand, isHelmRecord } from './helm-lines.ts';
import { memberCommand } from './member-command.ts';
import { lacksReason, patternsOf, reasonText } from '../../src/governance/reasons/required.ts';

const NAMED_MAX = 8;

/** On the chain, a stopped proposal keeps the state APPROVED, because what it has applied stays approved. */
export const stateText = ({ id, state, stop }: Proposal): string =>
  `proposal/${id} is ${stop === undefined ? state : 'STOPPED'}`;

/** The state of the proposal, and who moves it on. */
export function proposalLines(
  attributes: ChangeAttributes,
  { code, counts, leaseMs }: Refused,
  proposal: Proposal,
  sender: Sender | undefined,
): readonly string[] {
  const { id, state, changeCount, rejectedUntilMs } = proposal;
  const head = stateText(proposal);
  if (rejectedUntilMs !== undefined)
    return [
      memberCommand(
        sender,
        `${head}. Correct the change. To ask for another vote instead`,
        reopeningCommand(proposal, attributes),
      ),
    ];
  // An API server may store a request up to a minute after its admission, so observers check after 65 s.
  if (leaseMs !== null)
    return [
      `${head}. Run the command again in about 65 s. The approval can be used again if the earlier request changed nothing.`,
      `By ${new Date(leaseMs).toISOString()} at the latest, the approval will be either free again or used up.`,
    ];
  if (state !== 'OPEN') return [`${head}. ${registry[code].remedy.replace(/\bID\b/, String(id))}`];

  const open = changeCount > 1 ? `${head} with ${changeCount} changes` : head;
  const progress = counts.map((count) => count.progress);
  if (lacksReason(proposal)) return reasonLines(open, proposal, progress, sender);
  const signer = sender?.mayPropose === true ? 'Its author must sign it' : 'A member must sign it as its author';
  const claim = awaitsClaim(proposal) ? [`${signer}: kubectl chain claim ${id}`] : [];
  if (progress.every(({ missing }) => missing === 0)) return [`${open}. ${claim[0] ?? registry[code].remedy}`];
  const people = proposal.electors.length === 1 ? awaitedText(progress, sender) : undefined;
  const votes = progressText(proposal, progress).replace(`. ${claimText(proposal)}`, '');
  const isAwaited = progress.some(({ awaited }) => awaited.some((person) => sender && isSamePerson(sender, person)));
  const who = people === undefined ? `: ${votes}. To vote${isAwaited ? '' : ', they run'}` : `. Now ${people} must run`;
  return [`${open}${who}: kubectl chain approve ${id}`, ...claim];
}

/** Nobody can approve before the author has given the reason, so that command comes first. */
function reasonLines(
  open: string,
  proposal: Proposal,
  progress: readonly Progress[],
  sender: Sender | undefined,
): readonly string[] {
  const { id, requester, requirements, electors } = proposal;
  const isSender = (person: Person): boolean => sender !== undefined && isSamePerson(sender, person);
  const votesToo = progress.some(({ awaited }) => awaited.some(isSender));
  const needs = `${open}, and needs ${reasonText(patternsOf(requirements))}. To give it`;
  if (requester.member !== null && !(sender && isSamePerson(requester, sender)))
    return [`${needs}, ${requester.member} must run: kubectl chain claim ${id} --reason TEXT`];
  const people = electors.length === 1 ? awaitedText(progress, sender) : undefined;
  const others = people === undefined ? 'the voters' : people.replace(/^you( and |$)/, '');
  return [
    memberCommand(sender, needs, `kubectl chain ${votesToo ? 'approve' : 'claim'} ${id} --reason TEXT`),
    ...(others === '' ? [] : [`After that, ${others} must run: kubectl chain approve ${id}`]),
  ];
}

/** `you and one of alice, carol`. Undefined if the vote is more than a number of people from one list. */
function awaitedText(progress: readonly Progress[], sender: Sender | undefined): string | undefined {
  const [unmet, ...further] = progress.filter(({ missing }) => missing > 0);
  if (unmet === undefined || further.length > 0 || unmet.groups.length > 0 || unmet.committee) return undefined;
  const { awaited, missing } = unmet;
  if (awaited.length < missing) return undefined;
  const others = awaited.filter((person) => !(sender && isSamePerson(sender, person))).map(({ member }) => member);
  if (others.length === awaited.length) return enoughOf(missing, others);
  return missing === 1 ? 'you' : `you and ${enoughOf(missing - 1, others)}`;
}

function enoughOf(count: number, names: readonly string[]): string {
  const isShort = names.length <= NAMED_MAX;
  if (count === names.length && isShort) return allOf(names);
  return `${count === 1 ? 'one' : count} of ${isShort ? names.join(', ') : someOf(names, NAMED_MAX)}`;
}

/** `isObvious`: people repeat their command anyway. */
export function afterVotes(
  { id }: Proposal,
  attributes: ChangeAttributes,
  sender: Sender | undefined,
  hasPasswords = false,
): { readonly line: string; readonly isObvious: boolean } {
  const mayDrawName = mayBeDebugCopy(attributes) || (attributes.subresource !== '' && repeatsDifferently(attributes));
  if (hasPasswords && mayDrawName)
    return {
      line: 'Then run your command again. If it is kubectl debug, add --container NAME now, so that each run asks for the same change.',
      isObvious: mayBeDebugCopy(attributes),
    };
  // `apply` needs the key of a member, with any role.
  const run = sender === undefined ? 'ask a member to run' : 'run';
  if (mayBeDebugCopy(attributes))
    return {
      line: `Then run your command again. If it was kubectl debug, ${run} this instead: kubectl chain apply ${id}`,
      isObvious: true,
    };
  return canApply(attributes) && repeatsDifferently(attributes)
    ? {
        line: `Then, instead of repeating your command, ${run}: kubectl chain apply ${id}`,
        isObvious: false,
      }
    : { line: 'Then run your command again.', isObvious: true };
}

/** For somebody who repeats an approved restart, which then differs only in its time. */
export function repeatedApprovalLine(
  attributes: ChangeAttributes,
  { proposal, otherApproved, differences = [] }: Refused,
  sender: Sender | undefined,
): string | undefined {
  const isRepeated = differences.length > 0 && differences.every((path) => repeatsDifferently({ paths: [path] }));
  if (proposal?.state !== 'OPEN' || otherApproved === null || !isRepeated || !canApply(attributes)) return undefined;
  return `proposal/${proposal.id} is OPEN, but an earlier attempt at this change is already approved. ${sender ? 'Apply' : 'A member must apply'} that one instead: kubectl chain apply ${otherApproved}`;
}

/** The commands for programs, and for the warning of a dry run. */
export function commandsOf(
  proposal: Proposal,
  attributes: ChangeAttributes,
): readonly { who: string; command: string }[] {
  if (proposal.rejectedUntilMs !== undefined)
    return [{ who: 'a member can ask for another vote', command: reopeningCommand(proposal, attributes) }];
  if (proposal.state !== 'OPEN') return [];
  if (isHelmRecord(attributes)) return [{ who: 'propose the whole release', command: helmCommand(attributes) }];
  return [
    ...(awaitsClaim(proposal)
      ? [
          {
            who: 'the author',
            command: `kubectl chain claim ${proposal.id}${lacksReason(proposal) ? ' --reason TEXT' : ''}`,
          },
        ]
      : []),
    {
      who: proposal.electors.length > 1 && proposal.roster === undefined ? 'other organisations' : 'voters',
      command: `kubectl chain approve ${proposal.id}`,
    },
    ...(canApply(attributes)
      ? [{ who: 'a member, after approval', command: `kubectl chain apply ${proposal.id}` }]
      : []),
  ];
}

/** A deletion, a shell, a token or a scale. After a rejection, only `propose again` can ask for these. */
export const isDescribedByNoFile = ({ operation, subresource }: ChangeAttributes): boolean =>
  operation === 'DELETE' || subresource !== '';

/** Of a list, only this object is proposed: voters may have objected to another one. */
function reopeningCommand(proposal: Proposal, attributes: ChangeAttributes): string {
  const { id, changeCount, release, stop } = proposal;
  const { resource, name, generatedName } = attributes;
  // People paste this into a shell, and the names of some kinds may contain any character.
  const object = changeCount > 1 && !generatedName && /^[\w.:-]+$/.test(name) ? ` ${resource}/${name}` : '';
  const hasContent = !losesContents(proposal) || isDescribedByNoFile(attributes);
  // `again` leaves out what was applied before a stop.
  const isAgain = release === undefined && stop === undefined && hasContent;
  const what = isAgain ? `again ${id}${object}` : 'change -f FILE';
  return `kubectl chain propose ${what}`;
}

function canApply({ operation, group, resource, subresource, paths }: ChangeAttributes): boolean {
  const isToken = resource === 'serviceaccounts' && subresource === 'token';
  // Only the author has the values of a Secret.
  const isHidden =
    group === '' && resource === 'secrets' && paths.some((path) => path === '' || /^\/data\b/.test(path));
  return operation !== 'DELETE' && operation !== 'CONNECT' && !isToken && !isHidden;
}
