/** Makes the writes of `install`: all of them, or none. */
import { warn } from '../../core/terminal/tell.ts';
import { canaryNamespace, GUARD_NAME, guardManifests } from '../../../../src/change/index.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import type { Session } from '../../core/chain/session.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { isGate } from '../../../../src/review/cluster/configurations.ts';
import { gateWrite, hasSameEntries } from '../../core/installed-gate/gate-update.ts';
import {
  applying,
  deleting,
  gateVerdict,
  refusalOf,
  write,
  writeOnceLifted,
  type Write,
} from '../../core/installed-gate/writes.ts';
import { failedWith } from '../../../../src/review/cluster/api-status.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { accessChanges, roleIn, roleNamespaces, type AccessChange } from './access-changes.ts';
import type { InstallPlan } from './install-plan.ts';
import { untilAccepted } from '../../core/installed-gate/path-keys.ts';
import { unprovenHooks, withProbe } from '../../core/installed-gate/probe.ts';

/** `report` gets the output of kubectl. Throws CLI_HOOK_UNREACHABLE, CLI_INSTALL, CLI_KUBECTL. */
export async function applyPlan(
  session: Session,
  kube: KubeApi,
  plan: InstallPlan,
  report: (text: string) => void,
): Promise<void> {
  const { terminal } = session;
  const { record, installed, unwantedMirrors, changesKey } = plan;
  const changes = await accessChanges(kube, record, plan.access);
  const manifests = changes.map(({ manifest }) => manifest);
  const guard = plan.guard === 'write' ? guardManifests() : [];
  const gate = gateWrite(plan.gate, installed);
  const removals = unwantedMirrors.map((name) => deleting(name));
  const others = [...[...manifests, ...guard].map((manifest) => applying(manifest)), ...removals];
  const isGated = plan.configurations.some(isGate);
  const isHookDown = isGated && others.length > 0 && (await preflight(kube, [...others, gate])) === 'hook-down';
  // Roles come first, so that observers can see the new gate; but they cannot pass a gate whose wrong address is being repaired.
  const areRolesLast = isHookDown && unprovenHooks(plan).length > 0;
  const apply = async (objects: readonly object[]): Promise<void> => {
    if (objects.length > 0) report(await write(kube, applying(...objects)));
  };
  let needsUndo = false;
  const applyRoles = async (): Promise<void> => {
    if (needsUndo) return;
    needsUndo = true;
    if (!areRolesLast) await apply(manifests);
  };
  // The nodes need their roles to read the new key.
  const announceKey = (): Promise<void> => applyRoles().then(() => untilAccepted(session, record, plan.gate));
  const change = async (): Promise<void> => {
    await applyRoles();
    // An installed guard must know the announcement before the gate changes.
    if (installed !== undefined) await apply(guard);
    report(await writeOnceLifted(terminal, kube, `'${GUARD_NAME}'`, gate));
    needsUndo = false;
  };
  try {
    if (hasSameEntries(installed, plan.gate)) await change();
    else await withProbe(terminal, kube, plan, change, changesKey ? announceKey : undefined);
  } catch (error) {
    // After a conflict the caller tries again, with the same roles.
    if (needsUndo && !failedWith(error, 'stale')) await undo(terminal, kube, plan, changes);
    throw error;
  }
  if (areRolesLast) await apply(manifests);
  if (installed === undefined) await apply(guard);
  for (const removal of removals) report(await write(kube, removal));
  if (record.chainNamespace !== undefined) await removeFormerRoles(kube, canaryNamespace(record));
}

/** Throws CLI_INSTALL if a write needs votes. Only those writes are sent, because their refusals open the proposals. */
async function preflight(kube: KubeApi, writes: readonly Write[]): Promise<'free' | 'hook-down'> {
  const verdicts = await Promise.all(writes.map((each) => gateVerdict(kube, each)));
  const refusals: string[] = [];
  for (const held of writes.filter((_, i) => verdicts[i] === 'held')) {
    const refusal = await refusalOf(write(kube, held));
    if (refusal !== undefined) refusals.push(refusal);
  }
  if (refusals.length > 0)
    throw new ChainError('CLI_INSTALL', {
      problem: `the gate needs objects that cannot be written without votes:\n${refusals.join('\n')}`,
      remedy: 'Nothing was changed. Run this command again when these changes have been approved.',
    });
  return verdicts.includes('hook-down') ? 'hook-down' : 'free';
}

async function undo(
  terminal: Terminal,
  kube: KubeApi,
  plan: InstallPlan,
  changes: readonly AccessChange[],
): Promise<void> {
  const unmade = (await accessChanges(kube, plan.record, plan.access).catch(() => [])).map(({ manifest }) => manifest);
  for (const change of changes.filter(({ manifest }) => !unmade.includes(manifest)).toReversed()) {
    const { kind, metadata } = change.manifest;
    const isHeld = (await gateVerdict(kube, change.undo)) === 'held';
    const refusal = isHeld ? 'a policy governs it' : await refusalOf(write(kube, change.undo));
    if (refusal !== undefined) warn(terminal, `cannot restore ${kind} ${metadata.name}: ${refusal}`);
  }
}

/** A Role in the former namespace of the canaries does no harm, so it stays if its deletion needs votes or is forbidden. */
async function removeFormerRoles(kube: KubeApi, current: string): Promise<void> {
  for (const namespace of (await roleNamespaces(kube)) ?? []) {
    const removal = deleting(...roleIn(namespace));
    if (namespace !== current && (await gateVerdict(kube, removal)) === 'free') await refusalOf(write(kube, removal));
  }
}
