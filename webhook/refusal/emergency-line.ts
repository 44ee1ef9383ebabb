import { DEFAULT_REPLICAS, attestedReplicas, verbOf } from '../../src/change/index.ts';
import { shellWord } from '../../src/errors/shell-word.ts';
import { visibleText } from '../../src/codec/visible-text.ts';
import { accountOf } from '../../src/governance/accounts.ts';
import { isGuardedSecret, isPermitted, USUAL_RESOURCES } from '../../src/governance/emergency.ts';
import type { OwnBreakGlass, Sender } from '../../src/ports/admission-ledger.ts';
import type { AttestedChange, ChangeAttributes } from '../../src/types/change.ts';
import { SINCE_VERSION } from '../../src/types/rules.ts';
import { plural } from '../messages.ts';

const STATES: Readonly<Record<OwnBreakGlass['state'], string>> = {
  open: 'does not cover this',
  'used-up': 'has ended (no changes left)',
  expired: 'has ended (time is up)',
  closed: 'has ended (it was closed)',
};

/** For a member on call: why break-glass has not admitted the request, and how it can. */
export function breakGlassLine(
  attributes: ChangeAttributes,
  sender: Sender | undefined,
  appVersion: number,
): readonly string[] {
  if (sender?.isOnCall !== true) return [];
  const { breakGlass, obstacle } = sender;
  const isGuarded = appVersion >= SINCE_VERSION.incidents && isGuardedSecret(attributes);
  if (isGuarded || !isPermitted([{}], attributes)) {
    const what = isGuarded ? "token Secrets or Helm's records" : attributes.resource;
    return breakGlass === undefined ? [] : [`Break-glass never covers ${what}.`];
  }
  if (breakGlass !== undefined)
    return [`Your break-glass ${STATES[breakGlass.state]}. ${nextStep(attributes, sender)}`];
  if (obstacle !== undefined) return [`Break-glass is blocked, because ${obstacle.reason}: ${obstacle.command}`];
  return [`In an emergency, act alone: ${openCommand(attributes, 'ID')}`];
}

/** For a write that break-glass has admitted. */
export function breakGlassWarning(
  attributes: ChangeAttributes,
  sender: Sender | undefined,
  appVersion: number,
): string {
  const admitted = 'kubectl-chain: admitted by break-glass';
  if (sender?.breakGlass?.state !== 'open') {
    const step = sender && appVersion >= SINCE_VERSION.incidents ? `. ${nextStep(attributes, sender)}` : '';
    return visibleText(`${admitted}, which has now ended (0 changes left)${step}`);
  }
  const { usesLeft, leftMs } = sender.breakGlass;
  return `${admitted}; ${plural(usesLeft, 'change')} and ${plural(Math.floor(leftMs / 60_000), 'minute')} left`;
}

function nextStep(attributes: ChangeAttributes, { breakGlass, obstacle }: Sender): string {
  if (obstacle !== undefined) return `It is blocked, because ${obstacle.reason}: ${obstacle.command}`;
  if (breakGlass === undefined || breakGlass.isAtLimit)
    return `More needs a new incident: ${openCommand(attributes, 'NEW_ID')}`;
  return `To ${breakGlass.state === 'open' ? 'widen it' : 'go on'}: ${openCommand(attributes, breakGlass.incident)}`;
}

function openCommand(attributes: ChangeAttributes, incident: string): string {
  const { group, resource, namespace } = attributes;
  const type = isPermitted([{ resources: USUAL_RESOURCES }], attributes)
    ? []
    : [group === '' ? resource : `${resource}.${group}`];
  const words = [...type, ...(namespace === '' ? [] : ['-n', namespace]), '--incident', incident];
  return `kubectl chain breakglass open ${words.map(shellWord).join(' ')}`;
}

/** For a member. In an incident one such request is rarely the last, and each would need its own vote. */
export function accessLine(change: AttestedChange, sender: Sender | undefined, appVersion: number): readonly string[] {
  const { attributes } = change;
  const verb = verbOf(attributes);
  if (!sender || verb === undefined || appVersion < SINCE_VERSION.access || accountOf(attributes.user)) return [];
  const { min, max } = DEFAULT_REPLICAS;
  const asked = verb === 'scale' ? (attestedReplicas(change) ?? min) : min;
  const range = min <= asked && asked <= max ? '' : ` --replicas ${Math.min(min, asked)}-${Math.max(max, asked)}`;
  return [
    `For 1h of exec, restart and scale: kubectl chain propose access -n ${attributes.namespace} --for 1h${range} --reason INCIDENT`,
  ];
}
