import { guardManifests, staticGuardManifest } from '../../../../src/change/index.ts';
import { withSession, withUnconfirmedSession, type Session } from '../../core/chain/session.ts';
import { describePlatform } from '../../configuration/cluster-records/choose-platform.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { asList } from '../../../../src/review/cluster/objects.ts';
import { installedGates } from '../../../../src/review/cluster/configurations.ts';
import { announced, retryOnConflict } from '../../core/installed-gate/gate-update.ts';
import { replacesKey, untilRefused } from '../../core/installed-gate/path-keys.ts';
import { expectedHooks } from '../../core/installed-gate/planned-zone.ts';
import { hookEndpoints } from '../../core/installed-gate/settings.ts';
import { APPLY, documents } from '../../core/installed-gate/writes.ts';
import { printOutcome } from '../../core/output/outcome.ts';
import { confirm } from '../../core/terminal/confirm.ts';
import { pollUntil } from '../../core/terminal/poll.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { admissionConfiguration, writeStaticGuard } from './api-server-files.ts';
import { applyPlan } from './apply-plan.ts';
import { foundedGate, rememberAuthorities, untilServed } from './founded-gate.ts';
import { isOutdated, planInstall, type InstallOptions, type InstallPlan } from './install-plan.ts';
import { warn } from '../../core/terminal/tell.ts';

/** Observers get their permissions together with the gate, and try again at least every ten seconds. */
const OBSERVED_WITHIN_MS = 15_000;
const OBSERVED_POLL_MS = 250;
/** Without these flags an update carries out only what the committee has decided or is voting on, and needs no confirmation. */
const CHOICES: readonly (keyof InstallOptions)[] = [
  'hook', 'webhookCa', 'recordHook', 'nodeAgent', 'failurePolicy', 'profile', 'platform', 'mirrors', 'guard', 'staticGuard',
]; // prettier-ignore
const nextSteps = `
Next, wait until the chain is healthy, then govern a namespace (for other policies, see docs/guides/policies.md):
  kubectl chain status --wait-for healthy
  kubectl chain propose govern NAMESPACE
`;
const nextStepsOfFounder = `
The gate is installed, so governed changes now need votes.
Next, see what is governed (\`kubectl chain propose govern\` adds namespaces):
  kubectl chain policies
`;

/** Installs or updates the gate: the entries of each webhook of the cluster record, the record webhook for the control plane, and the permissions of observers. */
export async function install(terminal: Terminal, options: InstallOptions): Promise<void> {
  const kube = new KubeApi(terminal, options);
  const isDryRun = options.dryRun === true;
  const founded =
    options.hook === undefined
      ? await withUnconfirmedSession(terminal, options, async ({ home, chain }) => foundedGate(home, chain.genesisHash))
      : undefined;
  if (founded !== undefined && !isDryRun && (await installedGates(kube)).length === 0)
    await untilServed(terminal, options, founded);
  await withSession(terminal, options, async (session) => {
    const plan = await planInstall(session, kube, options);
    if (isDryRun) printManifests(terminal, plan, options);
    const { record, settings, gate, secretWarning } = isDryRun ? plan : await carryOut(session, kube, plan, options);
    if (options.staticGuard !== undefined) {
      const manifest = documents([staticGuardManifest(hookEndpoints(record, settings))]);
      // Not among the others: the API server refuses this name from kubectl.
      if (isDryRun) terminal.stderr(`note: ${options.staticGuard} would contain:\n${manifest}\n`);
      else writeStaticGuard(options.staticGuard, manifest);
    }
    terminal.stderr(describePlatform(plan.platform, record));
    if (options.hook !== undefined || options.staticGuard !== undefined)
      terminal.stderr(admissionConfiguration([...settings.urls.values()], options.staticGuard));
    if (settings.failurePolicy === 'Ignore')
      warn(
        terminal,
        'the gate admits every change whenever a webhook does not answer. To refuse these changes instead, use --failure-policy Fail',
      );
    if (secretWarning !== undefined) warn(terminal, `${secretWarning}`);
    if (isDryRun) return;
    if (plan.installed !== undefined && replacesKey(plan.installed, gate)) {
      await untilRefused(session, record, gate);
      terminal.stderr('The gate has a new secret, and the old one no longer works.\n');
    }
    if (plan.installed === undefined && founded !== undefined) await untilObserved(session, record);
    if (plan.installed !== undefined) terminal.stderr('\nThe gate is installed and up to date.\n');
    else terminal.stderr(founded === undefined ? nextSteps : nextStepsOfFounder);
  });
}

/** Until the observers have seen the first gate, nobody would report its removal. */
async function untilObserved(session: Session, record: InstallPlan['record']): Promise<void> {
  const { terminal } = session;
  const isObserved = async (): Promise<boolean> => (await expectedHooks(session, record)).length > 0;
  if (!(await pollUntil(terminal, OBSERVED_WITHIN_MS, isObserved, OBSERVED_POLL_MS)))
    terminal.stderr('note: no node has reported the gate yet. To see why: kubectl chain status --wait-for healthy\n');
}

function printManifests(terminal: Terminal, plan: InstallPlan, { output }: InstallOptions): void {
  const { access, gate, installed, guard } = plan;
  const items = [...access, ...(guard === 'none' ? [gate] : [announced(gate, installed), ...guardManifests()])];
  const list = asList(items);
  terminal.stdout(output === 'json' ? `${JSON.stringify(list, null, 2)}\n` : documents(items));
  terminal.stderr(`to apply these manifests, run: kubectl ${APPLY.join(' ')} -f FILE\n\n`);
}

/** Returns the plan that was applied last. */
async function carryOut(
  session: Session,
  kube: KubeApi,
  first: InstallPlan,
  options: InstallOptions,
): Promise<InstallPlan> {
  const { terminal, context } = session;
  const { record, gate, settings } = first;
  if (!first.isRecognised || CHOICES.some((flag) => options[flag] !== undefined)) {
    const what = `install ${record.hooks.length} webhooks for ${record.name} in kube context ${context.name || '(none)'}`;
    await confirm(terminal, options, what);
  }
  // kubectl's own output is the result only if no other format was asked for.
  const report = options.output === undefined ? terminal.stdout : terminal.stderr;
  let attempts = 0;
  const attempt = async (): Promise<InstallPlan> => {
    const plan = attempts++ === 0 ? first : await planInstall(session, kube, options);
    await applyPlan(session, kube, plan, report);
    return plan;
  };
  const applied = await retryOnConflict(attempt);
  const last = (await isOutdated(session, applied)) ? await retryOnConflict(attempt) : applied;
  rememberAuthorities(session, Buffer.from(settings.caBundle, 'base64').toString('utf8'));
  if (options.output !== undefined)
    await printOutcome(terminal, options, `validatingwebhookconfiguration/${gate.metadata.name}`, 'installed');
  return last;
}
