/** Finds the gate among the webhook configurations of a cluster. */
import { hookEntryName, singleEntries, textAt } from '../../change/index.ts';
import { allOf } from '../../codec/english.ts';
import type { JsonObject } from '../../types/json.ts';
import { DEFAULT_GATE_NAME, nameOf } from './objects.ts';
import { usageError } from '../../errors/usage-error.ts';
import type { ClusterReader } from './reader.ts';

export const ADMISSION = '/apis/admissionregistration.k8s.io/v1';
export const CONFIGURATIONS = `${ADMISSION}/validatingwebhookconfigurations`;
export const CONFIGURATION_TYPE = {
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'ValidatingWebhookConfiguration',
} as const;
export { DEFAULT_GATE_NAME };

/** Of a webhook's Service and its Secret. */
export const hookName = (hook: string): string => `kubectl-chain-hook-${hook}`;

export const itemsOf = (list: JsonObject | undefined): readonly JsonObject[] => (list?.['items'] ?? []) as JsonObject[];

export const entriesOf = (configuration: JsonObject | undefined): readonly JsonObject[] =>
  (configuration?.['webhooks'] ?? []) as JsonObject[];

/** With two zones, the closed entry. A deciding and a confirming entry count as the single one that they replace. */
export const entryOf = (configuration: JsonObject | undefined, hook: string): JsonObject | undefined =>
  singleEntries(entriesOf(configuration)).find((entry) => entry['name'] === hookEntryName(hook));

export const isGate = (configuration: JsonObject): boolean =>
  entriesOf(configuration).some((entry) => textAt(entry, 'name').endsWith(hookEntryName('')));

export const webhookConfigurations = (kube: ClusterReader): Promise<readonly JsonObject[]> =>
  kube.items(CONFIGURATIONS);

/** Names of the webhook configurations with the gate. Empty without permission to list them. */
export async function installedGates(kube: ClusterReader): Promise<readonly string[]> {
  return (await webhookConfigurations(kube).catch(() => [])).filter(isGate).map(nameOf);
}

/** The configuration with this name; without a name, the one with the default name or the only gate. Throws CLI_USAGE. */
export function chooseGate(configurations: readonly JsonObject[], name?: string): JsonObject | undefined {
  const named = configurations.find((configuration) => nameOf(configuration) === (name ?? DEFAULT_GATE_NAME));
  if (named !== undefined || name !== undefined) return named;
  const gates = configurations.filter(isGate);
  if (gates.length > 1)
    throw usageError(`the cluster has the gates ${allOf(gates.map(nameOf))}: choose one with install --name`);
  return gates[0];
}
