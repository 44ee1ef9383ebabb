import { chat } from '../text/markdown.ts';
import { outdatedGate, refusedController } from '../client/problems/gate.ts';
import { command, say } from '../text/sentence.ts';
import type { RefusedController } from '../types/refused-controller.ts';
import type { LastingProblem } from './conditions.ts';

/** Until the update, a leaver may still be able to write during an outage. */
const REMIND_MS = 4 * 3_600_000;

export function gateProblems(
  cluster: string,
  lag: readonly string[] = [],
  namesCluster = true,
): readonly LastingProblem[] {
  const lasting = { subject: `gate/${cluster}`, state: 'outdated', remindMs: REMIND_MS, data: { cluster } };
  return lag.length === 0 ? [] : [{ ...outdatedGate(cluster, lag, namesCluster), ...lasting }];
}

export function controllerProblem(refused: RefusedController): LastingProblem {
  const { user, namespaces } = refused;
  return {
    ...refusedController(refused),
    // A command with an escaped name would name another user.
    ...(chat(user) !== user && { remedies: [say`For the remedy, run: ${command('kubectl chain status')}`] }),
    subject: `controller/${encodeURIComponent(user.toWellFormed())}`,
    state: 'refused',
    namespaces,
    data: { ...refused },
  };
}
