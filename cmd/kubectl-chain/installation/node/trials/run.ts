/** Runs trials: after `node set` has changed an item's settings, and for `node try`. */
import { isDeepStrictEqual } from 'node:util';
import { plainText } from '../../../../../src/text/sentence.ts';
import { inline } from '../../../../../src/text/terminal.ts';
import { warn } from '../../../core/terminal/tell.ts';
import { KubeApi } from '../../../core/cluster/kube-api.ts';
import type { GlobalOptions } from '../../../core/output/options.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import { usageError } from '../../../../../src/errors/usage-error.ts';
import type { ItemName } from '../../production/item.ts';
import { saveTrialResult, SETTINGS_OF } from '../../production/trial-results.ts';
import { changeNode, timeoutOf, type ChangeOptions } from '../change.ts';
import { findNode, type InstalledNode, type NodeChoice } from '../installed.ts';
import { refuse } from '../refuse.ts';
import { valueAt, type NodeValues } from '../values.ts';
import { portTrial } from './port/trial.ts';
import { BACKUPS_TRIAL } from './backups.ts';
import { heartbeatTrial, notificationsTrial } from './receivers.ts';
import type { Trial, TrialContext } from './trial.ts';

/** The port comes first: if the API server is locked out, the other trials may be unable to start their pods. */
const TRIALS: readonly (readonly [ItemName, Trial])[] = [
  ['port', portTrial],
  ['backups', BACKUPS_TRIAL],
  ['notifications', notificationsTrial],
  ['heartbeat', heartbeatTrial],
];

type Options = GlobalOptions & NodeChoice & ChangeOptions;

/** `node try`. */
export async function tryItems(terminal: Terminal, wanted: string | undefined, options: Options): Promise<void> {
  const chosen = TRIALS.filter(([item]) => wanted === undefined || item === wanted);
  if (wanted !== undefined && chosen.length === 0)
    throw usageError(`cannot try "${wanted}": must be one of ${TRIALS.map(([item]) => item).join(', ')}`);
  const timeoutMs = timeoutOf(options);
  const kube = new KubeApi(terminal, options);
  const node = await findNode(kube, options);
  const trials = chosen.filter(([, { isSetUp }]) => isSetUp(node.values));
  if (trials.length === 0)
    refuse(
      `the node ${node.name} has no settings for ${chosen.map(([item]) => item).join(', ')}, so there is nothing to try`,
      'See docs/install/production.md.',
    );
  await runTrials({ terminal, kube, options, node, timeoutMs }, trials);
}

/** Tries each item whose settings have changed. Naming a setting is enough, so that repeating a failed command cannot pass without a trial. */
export async function tryAfterChange(
  terminal: Terminal,
  kube: KubeApi,
  options: Options,
  change: { readonly node: InstalledNode; readonly values: NodeValues; readonly patches: readonly unknown[] },
): Promise<void> {
  const { node: earlier, values, patches } = change;
  const isTouched = (path: readonly string[]): boolean =>
    patches.some((patch) => valueAt(patch, path) !== undefined) ||
    !isDeepStrictEqual(valueAt(earlier.values, path), valueAt(values, path));
  const trials = TRIALS.filter(
    ([item, { isSetUp }]) => isSetUp(values) && SETTINGS_OF[item].some((key) => isTouched(key.split('.'))),
  ).filter(([, { isAffected }]) => isAffected?.(earlier.values, values, options) ?? true);
  if (trials.length === 0 || options.dryRun === true || values.genesis === '') return;
  if (options.wait === false)
    return terminal.stderr('note: nothing was tried. When the node is ready, run: kubectl chain node try\n');
  const node = await findNode(kube, { node: earlier.name, chainNamespace: earlier.namespace });
  await runTrials({ terminal, kube, options, node, before: earlier.values, timeoutMs: timeoutOf(options) }, trials);
}

/** Throws CLI_NODE if one has failed. */
async function runTrials(context: TrialContext, trials: typeof TRIALS): Promise<void> {
  const { terminal, kube, node, before } = context;
  const failures = [];
  for (const [item, { run }] of trials) {
    terminal.stderr(`trying: ${item}\n`);
    const { result, evidence } = await run(context);
    const failure = typeof result === 'string' ? undefined : result;
    const text = typeof result === 'string' ? result : plainText(result.text);
    const [line, remedy] = [inline(`${item}: ${text}`), failure?.remedies.map(inline).join('\n')];
    // Other failures harm nobody, and the earlier sources may be the ones that had locked the API server out.
    if (
      failure?.kind === 'locked-out' &&
      before !== undefined &&
      !isDeepStrictEqual(before.networkPolicy, node.values.networkPolicy)
    ) {
      terminal.stderr(`rolling back, because the test failed. ${line}\n`);
      // Only the policy: other settings may need a restart, or a Secret that has changed too.
      const earlier = { ...node.values, networkPolicy: before.networkPolicy };
      await changeNode(terminal, kube, node, earlier, { yes: true, bypassGate: true });
      refuse(line, `The change was rolled back for networkPolicy only; any other new settings were kept. ${remedy}`);
    }
    if (failure === undefined) terminal.stdout(`${line}\n`);
    else failures.push({ item, line, remedy });
    await saveTrialResult(kube, node, item, { atMs: terminal.nowMs(), problem: failure && text, evidence }).catch(
      (error: unknown) =>
        warn(terminal, `\`check\` will not show the result of this test: ${(error as Error).message}`),
    );
  }
  if (failures.length === 0) return;
  const again = `kubectl chain node try${failures.length === 1 ? ` ${failures[0]?.item}` : ''}`;
  const last = `${before === undefined ? '' : 'The new settings stay. '}To try again: ${again}`;
  refuse(
    failures.map(({ line }) => line).join('\n'),
    [...new Set(failures.map(({ remedy }) => remedy)), last].join('\n'),
  );
}
