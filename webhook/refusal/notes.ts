import { someOf } from '../../src/codec/english.ts';
import { hasRandomSuffix } from '../../src/change/index.ts';
import type { Proposal } from '../../src/modules/proposals/types.ts';
import type { LostRace, Refused, Sender } from '../../src/ports/admission-ledger.ts';
import { inline } from '../../src/text/terminal.ts';
import type { ChangeAttributes } from '../../src/types/change.ts';
import { memberCommand } from './member-command.ts';
import { reviewLines } from './review-lines.ts';
import { obstacleText, restrictionLines } from './window-lines.ts';

const NAMED_PATHS_MAX = 8;

/** What the author would not expect. An ordinary refusal has none of it. */
export function noteLines(
  attributes: ChangeAttributes,
  { code, previous, otherApproved, differences, lostRace }: Refused,
  proposal: Proposal,
  passing: string | undefined,
  sender: Sender | undefined,
): readonly string[] {
  const lapsed = lapseOf(previous);
  const recreation = passing === undefined ? replacementLines(proposal, attributes, sender) : [passing];
  return [
    ...(obstacleText(proposal, code, attributes) === undefined ? restrictionLines(proposal) : []),
    ...(lapsed === undefined
      ? []
      : [
          `proposal/${lapsed.proposal} was approved for this change, but expired unused at ${new Date(lapsed.atMs).toISOString()}.`,
        ]),
    ...(lostRace === undefined ? [] : [lostRaceLine(lostRace)]),
    ...(previous ? reviewLines(previous, false) : []),
    ...reviewLines(proposal, true),
    ...(otherApproved === null || otherApproved === lostRace?.lost
      ? []
      : [nearApprovalLine(otherApproved, differences)]),
    ...(proposal.state === 'OPEN' ? recreation : []),
  ];
}

export function lapseOf(previous: Refused['previous']): { proposal: number; atMs: number } | undefined {
  if (previous?.unused !== 'LAPSED' || previous.deadlineExecutionMs === null) return undefined;
  return { proposal: previous.id, atMs: previous.deadlineExecutionMs };
}

/** The webhooks cannot see whether a deletion is the first half of `kubectl replace --force`, or of a forced sync. */
function replacementLines(
  { origin, changeCount }: Proposal,
  attributes: ChangeAttributes,
  sender: Sender | undefined,
): readonly string[] {
  const { operation, group, resource, name } = attributes;
  // Refusals never gather two changes of one object; a member's proposal may contain the CREATE.
  const isAlone = origin === 'refusal' || changeCount === 1;
  if (operation !== 'DELETE' || !isAlone || (resource === 'pods' && hasRandomSuffix(name))) return [];
  const object = `${resource}${group === '' ? '' : `.${group}`}/${/^[\w.:-]+$/.test(name) ? name : 'NAME'}`;
  return [
    memberCommand(
      sender,
      'This will not recreate the object. To replace it',
      `kubectl chain propose change -f FILE --recreate ${object}`,
    ),
  ];
}

/** The refusal has opened a new proposal, which undoes the other change if the sender's file is outdated. */
function lostRaceLine({ lost, leaf, first }: LostRace): string {
  const who =
    first === null
      ? `record ${leaf}`
      : `proposal/${first.id} by ${inline(first.requester.member ?? first.requester.user)}`;
  const shown = first === null ? leaf : `proposal/${first.id}`;
  return `proposal/${lost} no longer counts, because ${who} changed this object first. Check that you keep that change: kubectl chain show ${shown}`;
}

function nearApprovalLine(proposal: number, paths: readonly string[] | undefined): string {
  const approved = `proposal/${proposal} is approved, but`;
  if (paths === undefined) return `${approved} for a different change: kubectl chain show proposal/${proposal}`;
  if (paths.length === 0)
    return `${approved} its voters reviewed the change against a different version of the object.`;
  return `${approved} this request differs from it in ${someOf(paths, NAMED_PATHS_MAX)}`;
}
