import { ChainError } from '../../../../src/errors/chain-error.ts';
import { matchesGlob } from '../../../../src/governance/pattern.ts';
import { CONFIGURATION_POLICY } from '../../../../src/governance/policy.ts';
import { LABEL_PATTERN } from '../../../../src/schema/scalars.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { listOf } from '../../../../src/review/cluster/list-of.ts';
import { nameOf } from '../../../../src/review/cluster/objects.ts';
import { describeDriver } from '../../installation/gate/driver-layer.ts';
import { detectDrivers } from '../../installation/gate/drivers.ts';
import { didYouMean } from '../../../../src/text/nearest.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { warn } from '../../core/terminal/tell.ts';

export function refuse(problem: string, remedy: string): never {
  throw new ChainError('CLI_GOVERN', { problem, remedy });
}

/** `recovery`: the namespaces of the chain's pods and of drivers. */
export function checkGovernable(namespaces: readonly string[], recovery: readonly string[] = []): void {
  for (const namespace of namespaces) {
    if (!LABEL_PATTERN.test(namespace))
      refuse(
        `"${namespace}" is not the name of a namespace`,
        'Give exact names in lowercase, separated by spaces; each namespace gets its own policy. To match a pattern, write a policy yourself: see docs/guides/policies.md.',
      );
    if (namespace === CONFIGURATION_POLICY)
      refuse(
        `the policy name ${namespace} is reserved`,
        'Write a policy with another name for this namespace: docs/guides/policies.md.',
      );
    if (['kube-system', ...recovery].includes(namespace))
      refuse(
        `cannot govern ${namespace}: the node depends on this namespace in order to start, and nobody could fix it while the node is down`,
        'Govern the namespaces of your applications instead. To govern selected objects in this namespace, write a policy: see docs/concepts/zones.md.',
      );
  }
}

/** A policy for a misspelt namespace protects nothing. It is no error, because the namespace may be created later. */
export async function warnOfMissing(terminal: Terminal, kube: KubeApi, patterns: readonly string[]): Promise<void> {
  if (patterns.length === 0) return;
  const names = (await listOf(kube, '/api/v1/namespaces'))?.map(nameOf);
  for (const pattern of patterns) {
    const exists = names?.some((name) => matchesGlob(pattern, name)) ?? (await existsByName(kube, pattern));
    const absent = pattern.includes('*')
      ? `no namespace matches ${pattern}`
      : `the namespace ${pattern} does not exist`;
    if (exists === undefined) warn(terminal, `cannot check that the namespace ${pattern} exists: check its spelling`);
    else if (!exists)
      warn(
        terminal,
        `${absent}${didYouMean(pattern, names ?? [])}: the policy has no effect there until the namespace is created`,
      );
  }
}

/** A role in a namespace usually allows to read that Namespace, and not to list all. */
async function existsByName(kube: KubeApi, pattern: string): Promise<boolean | undefined> {
  if (pattern.includes('*')) return undefined;
  const { code, stdout } = await kube.attempt(['get', `namespace/${pattern}`, '--ignore-not-found', '--output=name']);
  return code === 0 ? stdout.length > 0 : undefined;
}

export async function warnOfDrivers(terminal: Terminal, kube: KubeApi, namespaces: readonly string[]): Promise<void> {
  for (const driver of (await detectDrivers((path) => listOf(kube, path))) ?? [])
    if (namespaces.includes(driver.workload?.namespace ?? ''))
      warn(
        terminal,
        `${describeDriver(driver)} would be governed: nobody could fix it while the node is down, and the node's pods may need it in order to start`,
      );
}
