import { anyOf } from '../../../../src/codec/english.ts';
import { canaryNamespace, GUARD_NAME, hookEntryName } from '../../../../src/change/index.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { nameOf } from '../../../../src/review/cluster/objects.ts';
import { installedGates, isGate, webhookConfigurations } from '../../../../src/review/cluster/configurations.ts';
import { deleting, write, writeOnceLifted, type Write } from '../../core/installed-gate/writes.ts';
import type { GlobalOptions } from '../../core/output/options.ts';
import { printOutcome } from '../../core/output/outcome.ts';
import { confirm } from '../../core/terminal/confirm.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { roleIn, roleNamespaces } from './access-changes.ts';
import { installedMirrors } from './mirror-manifests.ts';
import { observerRole } from '../../../../src/review/cluster/observer-rbac.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { leftProbes } from '../../core/installed-gate/probe.ts';

interface UninstallOptions extends GlobalOptions {
  readonly name: string;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly output?: string;
}

/**
 * Removes the objects of `install`. It finds them in the cluster, because the chain may be gone. Throws CLI_USAGE if the gate has another name, and
 * CLI_KUBECTL if it still exists afterwards.
 */
export async function uninstall(terminal: Terminal, options: UninstallOptions): Promise<void> {
  const kube = new KubeApi(terminal, options);
  const isDryRun = options.dryRun === true;
  const report = options.output === undefined ? terminal.stdout : terminal.stderr;
  if (!isDryRun)
    await confirm(
      terminal,
      options,
      'remove the gate from the cluster, so that changes are no longer recorded or voted on',
    );
  const configurations = await webhookConfigurations(kube).catch(() => []);
  const gates = configurations.filter(isGate).map(nameOf);
  if (gates.length > 0 && !gates.includes(options.name))
    throw usageError(`--name ${options.name}: the gate of this cluster is named ${anyOf(gates)}`);
  // kubectl's own dry run would list objects that do not exist, or be refused by the guard.
  const removing = (...args: readonly string[]): Write =>
    isDryRun ? { args: ['get', '--output=name', '--ignore-not-found', ...args] } : deleting(...args);
  const guard = [`validatingadmissionpolicybinding/${GUARD_NAME}`, `validatingadmissionpolicy/${GUARD_NAME}`];
  report(await write(kube, removing(...guard)));
  const gate = `validatingwebhookconfiguration/${options.name}`;
  report(await writeOnceLifted(terminal, kube, GUARD_NAME, removing(gate, ...leftProbes(configurations))));
  const removePastGate = async (...args: readonly string[]): Promise<void> =>
    report(await writeOnceLifted(terminal, kube, hookEntryName(''), removing(...args)));
  await removePastGate(`clusterrolebinding/${observerRole}`, `clusterrole/${observerRole}`);
  const mirrors = await installedMirrors(kube);
  if (mirrors.length > 0) await removePastGate(...mirrors);
  for (const namespace of (await roleNamespaces(kube)) ?? [canaryNamespace(undefined)])
    await removePastGate(...roleIn(namespace));
  if (!isDryRun && (await installedGates(kube)).includes(options.name))
    throw new ChainError('CLI_KUBECTL', {
      command: 'delete',
      reason: `${gate} is still there`,
    });
  const outcome = isDryRun ? 'would be removed (dry run)' : 'removed';
  if (options.output !== undefined) await printOutcome(terminal, options, gate, outcome);
}
