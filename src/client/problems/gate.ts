/** The problems of a gate that both the plugin and the notifications report. */
import { command, joined, named, say, type Sentence } from '../../text/sentence.ts';
import { toPropose, warning, type Problem } from './problem.ts';
import { shellWord } from '../../errors/shell-word.ts';
import { accountOf, shortUser } from '../../governance/accounts.ts';
import type { RefusedController } from '../../types/refused-controller.ts';

const NAMESPACES_SHOWN_MAX = 3;

export const ADMIN_MUST_INSTALL = say`A cluster-admin must run: ${command('kubectl chain install')}`;

/** The installed gate lags behind the votes. Nodes have no right to update it, so a person must. `lag`: see `scopeLag`. */
export function outdatedGate(cluster: string, lag: readonly string[], namesCluster = true): Problem {
  const phrases = joined([...new Set(lag)].map(named), ', and ');
  const text = say`the gate${namesCluster ? say` of cluster ${named(cluster)}` : ''} ${phrases}`;
  return warning('gate-outdated', text, ADMIN_MUST_INSTALL);
}

/** `flag` is added to the command of the remedy. */
export function refusedController(refused: RefusedController, flag = ''): Problem {
  const { user, refusals, namespaces, needs } = refused;
  const more = namespaces.length > NAMESPACES_SHOWN_MAX ? say` and others` : '';
  const shown = joined(namespaces.slice(0, NAMESPACES_SHOWN_MAX).map(named), ', ');
  const where = namespaces.length === 0 ? '' : say` in ${shown}${more}`;
  const effect = needs === 'scheduler' ? say`, so Pods stay Pending` : '';
  const text = say`${named(shortUser(user))} was refused ${refusals} times${where}${effect}`;
  return warning('controller-refused', text, controllerRemedy(refused, flag));
}

export function controllerRemedy({ user, needs }: Pick<RefusedController, 'user' | 'needs'>, flag = ''): Sentence {
  const word = shellWord(user);
  if (needs === 'impersonated')
    return say`Its requests came without its token, so somebody may be impersonating it. Check with: ${command(`kubectl chain audit -A --actor ${word}${flag}`)}`;
  if (needs !== 'exemption')
    return say`If it is the cluster's ${needs}: ${toPropose(`cluster --${needs} ${word}${flag}`)}`;
  const who = accountOf(user) ? `--serviceaccount ${shortUser(user)}` : `--actor ${word}`;
  return say`If it is a controller: ${toPropose(`exemption ${who} --refused${flag}`)}`;
}
