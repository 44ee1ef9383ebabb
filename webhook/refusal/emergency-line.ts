import { anyOf, counted } from '../../src/codec/english.ts';
import { DEFAULT_REPLICAS, attestedReplicas, verbOf } from '../../src/change/index.ts';
import { shellWord } from '../../src/errors/shell-word.ts';
import { inline } from '../../src/text/terminal.ts';
import { accountOf } from '../../src/governance/accounts.ts';
import { isGuardedSecret, isPermitted, USUAL_RESOURCES } from '../../src/governance/emergency.ts';
import type { Obstacle } from '../../src/modules/emergency/types.ts';
import type { OwnBreakGlass, Sender } from '../../src/ports/admission-ledger.ts';
import type { AttestedChange, ChangeAttributes } from '../../src/types/change.ts';
import { memberCommand } from './member-command.ts';

const STATES: Readonly<Record<OwnBreakGlass['state'], string>> = {
  open: 'does not cover this change',
  'used-up': 'has ended (no changes left)',
  expired: 'has ended (time is up)',
  closed: 'has ended (it was closed)',
};

/** For a member on call: why break-glass has not admitted the request, and how it can. */
export function breakGlassLine(attributes: ChangeAttributes, sender: Sender | undefined): readonly string[] {
  if (sender?.isOnCall !== true) return [];
  const { breakGlass, obstacle } = sender;
  const isGuarded = isGuardedSecret(attributes);
  if (isGuarded || !isPermitted([{}], attributes)) {
    const what = isGuarded ? "token Secrets or Helm's release records" : attributes.resource;
    return breakGlass === undefined ? [] : [`Break-glass never covers ${what}.`];
  }
  if (sender.outOfReach !== undefined) return [outOfReachText(sender.outOfReach)];
  if (breakGlass !== undefined)
    return [`Your break-glass ${STATES[breakGlass.state]}. ${nextStep(attributes, sender)}`];
  if (obstacle !== undefined) return [`Break-glass is blocked, because ${obstacleText(obstacle, sender)}`];
  return [`In an emergency, you can act without votes: ${openCommand(attributes, 'ID')}`];
}

function outOfReachText(why: NonNullable<Sender['outOfReach']>): string {
  if ('policy' in why) return `Break-glass never overrides policy ${why.policy}, so this change always needs votes.`;
  const rule = `Only team ${why.team} can use break-glass here`;
  if (why.onCall.length > 0) return `${rule}. In an emergency, ask ${anyOf(why.onCall)}.`;
  return `${rule}, and nobody in it is on call. The committee can step in: kubectl chain propose step-in ${why.team} --reason TEXT`;
}

/** For a write that break-glass has admitted. */
export function breakGlassWarning(attributes: ChangeAttributes, sender: Sender | undefined): string {
  const admitted = 'kubectl-chain: admitted by break-glass';
  if (sender?.breakGlass?.state !== 'open') {
    const step = sender ? `. ${nextStep(attributes, sender)}` : '';
    return inline(`${admitted}, which has now ended (0 changes left)${step}`);
  }
  const { usesLeft, leftMs } = sender.breakGlass;
  return `${admitted}; ${counted(usesLeft, 'change')} and ${counted(Math.floor(leftMs / 60_000), 'minute')} left`;
}

function nextStep(attributes: ChangeAttributes, sender: Sender): string {
  const { breakGlass, obstacle } = sender;
  if (obstacle !== undefined) return `Further use is blocked, because ${obstacleText(obstacle, sender)}`;
  if (breakGlass === undefined || breakGlass.isAtLimit)
    return `To make more changes, open a new incident: ${openCommand(attributes, 'NEW_ID')}`;
  return `To ${breakGlass.state === 'open' ? 'widen its scope' : 'continue the incident'}: ${openCommand(attributes, breakGlass.incident)}`;
}

/** Somebody who is only on call cannot propose, and nobody ratifies their own incident. */
function obstacleText({ reason, command }: Obstacle, sender: Sender): string {
  if (command.startsWith('kubectl chain approve')) return `${reason}. Ask them to run: ${command}`;
  if (command.startsWith('kubectl chain propose'))
    return memberCommand(sender, `${reason}. To ask for another vote`, command);
  return `${reason}: ${command}`;
}

function openCommand(attributes: ChangeAttributes, incident: string): string {
  const { group, resource, namespace } = attributes;
  const type = isPermitted([{ resources: USUAL_RESOURCES }], attributes)
    ? []
    : [group === '' ? resource : `${resource}.${group}`];
  const words = [...type, ...(namespace === '' ? [] : ['-n', namespace]), '--incident', incident];
  return `kubectl chain breakglass open ${words.map(shellWord).join(' ')}`;
}

/** For a member who may propose. In an incident one such request is rarely the last, and each would need its own vote. */
export function accessLine(change: AttestedChange, sender: Sender | undefined): readonly string[] {
  const { attributes } = change;
  const verb = verbOf(attributes);
  if (sender?.mayPropose !== true || verb === undefined || accountOf(attributes.user)) return [];
  const { min, max } = DEFAULT_REPLICAS;
  const asked = verb === 'scale' ? (attestedReplicas(change) ?? min) : min;
  const range = min <= asked && asked <= max ? '' : ` --replicas ${Math.min(min, asked)}-${Math.max(max, asked)}`;
  return [
    `To ask for 1h of access to exec, restart and scale: kubectl chain propose access -n ${attributes.namespace} --for 1h${range} --reason INCIDENT`,
  ];
}
