/** With `failClosed: all`, the gate refuses the repair of a node that it needs. Kubernetes never sends changes of a webhook configuration to webhooks. */
import { warn } from '../../core/terminal/tell.ts';
import { singleEntry } from '../../../../src/change/index.ts';
import { listAt, textAt } from '../../../../src/change/json.ts';
import { canonicalText } from '../../../../src/codec/index.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { ValidatingWebhook, ValidatingWebhookConfiguration } from '../../../../src/types/kubernetes.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import {
  CONFIGURATION_TYPE,
  entriesOf,
  isGate,
  webhookConfigurations,
} from '../../../../src/review/cluster/configurations.ts';
import { announced } from '../../core/installed-gate/gate-update.ts';
import { failedWith } from '../../../../src/review/cluster/api-status.ts';
import { pollUntil } from '../../core/terminal/poll.ts';
import { uninterrupted } from '../../core/terminal/signals.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { refuse } from './refuse.ts';
import type { NodeSpec } from './values.ts';

const CONDITION = 'node-repair';
const PROPAGATION_TIMEOUT_MS = 30_000;

/** To be shown before the question that leads to a restart. */
export const ROLLBACK_NOTE =
  'note: if the pod does not become ready, the change is rolled back. If the gate is down by then and refuses the rollback (failClosed: all), this command bypasses it\n';

/** True if a write failed because the chain cannot decide, never because it decided against the write. */
export const isGateDown = (error: unknown): boolean =>
  failedWith(error, 'hook-down', 'NO_QUORUM', 'WEBHOOK_NOT_CONFIRMED');

/** API servers learn of a new endpoint, or of a new webhook configuration, with a delay. */
export async function untilGateAnswers(terminal: Terminal, kube: KubeApi, namespace: string): Promise<void> {
  const probe = ['create', 'configmap', CONDITION, `--namespace=${namespace}`, '--dry-run=server'];
  await pollUntil(
    terminal,
    PROPAGATION_TIMEOUT_MS,
    async () => !isGateDown(await kube.run(probe).catch((error: unknown) => error)),
  );
}

/** Runs `body`. If it fails because the gate is down, and `mayBypass`, runs it again past the gate. */
export async function throughGate(
  terminal: Terminal,
  kube: KubeApi,
  { namespace }: NodeSpec,
  mayBypass: boolean,
  body: () => Promise<void>,
): Promise<void> {
  try {
    await body();
  } catch (error) {
    if (!mayBypass || !isGateDown(error)) throw error;
    await withGateBypassed(terminal, kube, namespace, body);
  }
}

/** The same for a command with the flag `--bypass-gate`. Throws CLI_NODE if that is needed and absent. */
export async function throughGateIfAsked(
  terminal: Terminal,
  kube: KubeApi,
  node: NodeSpec,
  isAsked: boolean | undefined,
  body: () => Promise<void>,
): Promise<void> {
  await throughGate(terminal, kube, node, isAsked === true, body).catch((error: unknown) => {
    if (isAsked === true || !isGateDown(error)) throw error;
    refuse((error as Error).message, 'The gate is down. Add --bypass-gate.');
  });
}

/** While `body` runs, the gate skips the current user's writes to the namespace, and to the nodes' objects outside it. */
export async function withGateBypassed<T>(
  terminal: Terminal,
  kube: KubeApi,
  namespace: string,
  body: () => Promise<T>,
): Promise<T> {
  const { username } = await kube.whoAmI();
  const [user, name] = [username, namespace].map((text) => JSON.stringify(text));
  const targets = [
    `has(request.namespace) && request.namespace == ${name}`,
    `has(request.name) && request.resource.resource == "namespaces" && request.name == ${name}`,
    `has(request.name) && request.resource.resource.endsWith("rolebindings") && request.name.startsWith("kubectl-chain-observer-")`,
    `has(request.name) && request.resource.resource == "priorityclasses" && request.name.startsWith("kubectl-chain-")`,
    `request.resource.resource == "persistentvolumes" && request.operation == "UPDATE" && [object, oldObject].all(v, has(v.spec.claimRef) && v.spec.claimRef["namespace"] == ${name})`,
  ];
  const expression = `!(request.userInfo.username == ${user} && (${targets.join(' || ')}))`;
  warn(
    terminal,
    `the gate is down, so ${username} bypasses it in the namespace ${namespace} for these writes. The node will report this as a finding, which the members can accept by a vote. If this command is killed, run \`kubectl chain install\``,
  );
  return uninterrupted(async () => {
    try {
      await setConditions(kube, [{ name: CONDITION, expression }]);
      await untilGateAnswers(terminal, kube, namespace);
      return await body();
    } finally {
      // Ctrl-C also ends the kubectl that is running.
      await setConditions(kube, []).catch(() => setConditions(kube, []));
    }
  });
}

async function setConditions(kube: KubeApi, added: readonly JsonObject[]): Promise<void> {
  for (const gate of (await webhookConfigurations(kube)).filter(isGate)) {
    const webhooks = entriesOf(gate).map((entry) => {
      const others = listAt(entry, 'matchConditions').filter((condition) => textAt(condition, 'name') !== CONDITION);
      // A deciding entry fails open, but a node without a quorum still refuses through it.
      const failsClosed = singleEntry(entry)['failurePolicy'] === 'Fail';
      return failsClosed ? { ...entry, matchConditions: [...others, ...added] } : entry;
    }) as ValidatingWebhook[];
    const changed = { ...(gate as ValidatingWebhookConfiguration), ...CONFIGURATION_TYPE, webhooks };
    await kube.run(['replace', '--filename=-'], canonicalText(announced(changed, gate)));
  }
}
