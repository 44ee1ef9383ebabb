// This file builds the refusal that the user sees in kubectl. It has a few lines that say why the change was refused
// and what to do next, and the same facts as `causes` for programs. The other files of this directory provide the
// individual lines.

import { counted } from '../../src/codec/english.ts';
import { isEviction } from '../../src/change/index.ts';
import { boundDigest } from '../../src/codec/change-digest.ts';
import { changeTitle } from '../../src/codec/change-title.ts';
import { registry } from '../../src/errors/registry.ts';
import { shellWord } from '../../src/errors/shell-word.ts';
import { totalForPrograms } from '../../src/governance/progress/progress.ts';
import { progressText } from '../../src/governance/progress/text.ts';
import { isServed } from '../../src/types/rules.ts';
import type { Proposal } from '../../src/modules/proposals/types.ts';
import type { Count, Refused, Sender } from '../../src/ports/admission-ledger.ts';
import type { ChangeAttestation, ChangeAttributes } from '../../src/types/change.ts';
import type { Answer, Cause } from '../answer.ts';
import { annotationsOf, cause, FORBIDDEN, linesOf, refusal, TOO_MANY } from '../messages.ts';
import { accessLine, breakGlassLine } from './emergency-line.ts';
import { exemptionHint } from './exemption-hint.ts';
import { headline } from './headline.ts';
import { helmLines, isHelmRecord } from './helm-lines.ts';
import { memberCommand } from './member-command.ts';
import { afterVotes, commandsOf, proposalLines, repeatedApprovalLine } from './next-steps.ts';
import { lapseOf, noteLines } from './notes.ts';
import { plannedBrakeLines, unapprovedLines } from './planned-brake-lines.ts';

const LINES_MAX = 4;

interface Circumstances {
  readonly appVersion: number;
  readonly sender?: Sender | undefined;
  readonly isOneCompany?: boolean;
  /** The reason why a tool or the cluster will request this change again, if it will. */
  readonly passing?: string | undefined;
  /** The body hides a password, so nobody can apply the change from the log. */
  readonly hasPasswords?: boolean | undefined;
}

/**
 * Builds the answer to a refused change. The status is 403, so that clients do not retry. The exception is an eviction
 * that waits for an earlier one: it gets 429, which `kubectl drain` retries every 5 seconds.
 */
export function refusedAnswer(change: ChangeAttestation, decided: Refused, circumstances: Circumstances): Answer {
  const { attributes } = change;
  const { code, proposal, binding, height, leaf } = decided;
  // The approval of a stopped proposal will never become available again, so we must not tell the user to wait for it.
  const outcome = proposal === null || proposal.stop !== undefined ? { ...decided, leaseMs: null } : decided;
  const digest = boundDigest(change.digest, binding ?? 'diff');
  const causes = [
    cause(code, changeTitle(attributes), ''),
    ...(proposal === null ? [] : proposalCauses(attributes, outcome, proposal, digest)),
  ];
  const [status, reason] = outcome.leaseMs !== null && isEviction(attributes) ? [429, TOO_MANY] : [403, FORBIDDEN];
  const lines = messageLines(change, outcome, circumstances);
  // After any refusal, `kubectl autoscale` tries an older API version, and may print only the error of that second
  // attempt. So we also send the refusal as a warning.
  const isHidden = attributes.operation === 'CREATE' && attributes.resource === 'horizontalpodautoscalers';
  return refusal(status, reason, linesOf(...lines), causes, {
    outcome: 'refused',
    ...(isHidden && { warnings: [`kubectl-chain: ${lines.slice(0, 2).join(' ')}`] }),
    annotations: annotationsOf({ proposal: proposal?.id ?? null, digest, height, leaf }),
  });
}

function messageLines(
  change: ChangeAttestation,
  outcome: Refused,
  { appVersion, sender, passing, hasPasswords, isOneCompany }: Circumstances,
): readonly string[] {
  const { attributes } = change;
  const { code, proposal, leaf } = outcome;
  const first = headline(attributes, outcome, isOneCompany);
  if (!isServed(appVersion))
    return [first, 'The rules of this chain are too old. A member must first run: kubectl chain propose upgrade'];
  const breakGlass = breakGlassLine(attributes, sender);
  // Some refusals mention break-glass only to a member who is already in an incident. We do not want to invite anybody
  // else to override a colleague's brake, or to force a Helm release through.
  const ofIncident = sender?.breakGlass === undefined ? [] : breakGlass;
  if (outcome.brake && 'id' in outcome.brake)
    return [first, ...plannedBrakeLines(outcome.brake, sender), ...breakGlass].slice(0, LINES_MAX);
  if (outcome.brake) {
    // The command must name the member, because the company's name alone would release all of its brakes.
    const { org, member } = outcome.brake;
    const release = `kubectl chain propose brake --release ${shellWord(isOneCompany && member !== org ? member : `${org}/${member}`)}`;
    return [first, memberCommand(sender, 'To ask for a vote that releases the brake', release), ...ofIncident];
  }
  if (outcome.plannedStop) {
    const hints = [...exemptionHint(attributes, proposal, leaf, sender), ...breakGlass];
    return [first, ...unapprovedLines(outcome.plannedStop, proposal, isHelmRecord(attributes), sender), ...hints].slice(
      0,
      LINES_MAX,
    );
  }
  const isUndecided = proposal === null || proposal.state === 'OPEN';
  if (isUndecided && isHelmRecord(attributes))
    return [...helmLines(attributes, outcome, sender).slice(0, LINES_MAX - ofIncident.length), ...ofIncident];

  const repeated = repeatedApprovalLine(attributes, outcome, sender);
  if (repeated !== undefined) return [first, repeated, ...ofIncident];

  const steps = proposal === null ? [registry[code].remedy] : proposalLines(attributes, outcome, proposal, sender);
  const after = proposal?.state === 'OPEN' ? afterVotes(proposal, attributes, sender, hasPasswords) : undefined;
  const special = [
    ...(proposal === null ? [] : noteLines(attributes, outcome, proposal, passing, sender)),
    ...exemptionHint(attributes, proposal, leaf, sender),
    ...breakGlass,
  ];
  const hasRoom = 1 + steps.length + special.length < LINES_MAX;
  const lines = [first, ...steps, ...(after && (hasRoom || !after.isObvious) ? [after.line] : []), ...special];
  const offersAccess = isUndecided && breakGlass.length === 0 && lines.length < LINES_MAX;
  return offersAccess ? [...lines, ...accessLine(change, sender)] : lines;
}

function proposalCauses(
  attributes: ChangeAttributes,
  { counts, previous, leaseMs, lostRace }: Refused,
  proposal: Proposal,
  digest: string,
): readonly Cause[] {
  const lapsed = lapseOf(previous);
  const progress = counts.map((count) => count.progress);
  return [
    cause('Proposal', String(proposal.id), 'proposal'),
    cause('State', proposal.state, 'state'),
    cause('Digest', digest, 'digest'),
    ...counts.map((count) => cause('Missing', missingText(count), `policy/${count.policy}`)),
    cause('Progress', progressText(proposal, progress), 'progress'),
    ...commandsOf(proposal, attributes).map(({ command }) => cause('Command', command, 'command')),
    ...(lapsed === undefined ? [] : [cause('Lapsed', String(lapsed.proposal), 'lapsed')]),
    ...(lostRace === undefined ? [] : [cause('Overtaken', String(lostRace.lost), 'overtaken')]),
    ...(leaseMs === null ? [] : [cause('FreeUntil', new Date(leaseMs).toISOString(), 'lease')]),
  ];
}

function missingText(count: Count): string {
  const { given, needed } = totalForPrograms(count);
  const required = count.missingOrgs.length === 0 ? '' : `, required: ${count.missingOrgs.join(', ')}`;
  return `${given} of ${counted(needed, 'approval')}${required}`;
}
