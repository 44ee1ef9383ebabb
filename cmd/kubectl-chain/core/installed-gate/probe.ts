/** Proves addresses from the API server's side before the gate depends on them. `src/change/gate/probe.ts` says why the probe is harmless. */
import { randomBytes } from 'node:crypto';
import {
  at,
  canaryName,
  confirmedEntries,
  isDecidingEntry,
  hasSecretPath,
  isProbe,
  keyOf,
  pathOf,
  jsonEqual,
  PROBE_LABEL,
  PROBE_PREFIX,
  probeEntry,
  probeEntryName,
  RECORD_HOOK,
  textAt,
} from '../../../../src/change/index.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { ValidatingWebhookConfiguration } from '../../../../src/types/kubernetes.ts';
import type { KubeApi } from '../cluster/kube-api.ts';
import { nameOf } from '../../../../src/review/cluster/objects.ts';
import {
  CONFIGURATION_TYPE,
  CONFIGURATIONS,
  entriesOf,
  entryOf,
} from '../../../../src/review/cluster/configurations.ts';
import { deleting, refusalOf, write } from './writes.ts';
import { statusIn } from '../../../../src/review/cluster/api-status.ts';
import { poll } from '../terminal/poll.ts';
import type { Terminal } from '../terminal/terminal.ts';
import { unreachableHook } from './unreachable-hook.ts';

/** A new Service needs seconds to get routes, and a failover to find its nodes. */
export const PROBE_TIMEOUT_MS = 45_000;
const POLL_MS = 250;
/** For the API server to load a changed webhook configuration. */
const LOAD_MAX_MS = 60_000;
/** No running command has a probe of this age. */
const ABANDONED_AFTER_MS = 15 * 60_000;

export interface ProbePlan {
  readonly record: ClusterRecord;
  /** All webhook configurations of the cluster. */
  readonly configurations: readonly JsonObject[];
  readonly installed: JsonObject | undefined;
  readonly gate: ValidatingWebhookConfiguration;
  /** An existing namespace for the dry runs of the probe. */
  readonly probeNamespace: string;
  readonly probeTimeoutMs: number;
}

interface Target {
  readonly hook: string;
  readonly entry: JsonObject;
  /** Probed by a deciding and a confirming entry, so that no error of the probe shows the secret. */
  readonly isPair: boolean;
}

/** For `kubectl delete`: the probes that killed commands have left. */
export function leftProbes(configurations: readonly JsonObject[], createdBeforeMs = Infinity): readonly string[] {
  return configurations
    .filter((item) => isProbe({ ...item, ...CONFIGURATION_TYPE }))
    .filter((item) => Date.parse(textAt(item, 'metadata', 'creationTimestamp')) < createdBeforeMs)
    .map((item) => `validatingwebhookconfiguration/${nameOf(item)}`);
}

/** The webhooks with a new address or CA, and those that begin to fail closed or to confirm their decisions. */
export function unprovenHooks({ record, gate, installed }: ProbePlan): readonly Target[] {
  const [hasPairs, hadPairs] = [gate, installed].map((one) => entriesOf(one).some(isDecidingEntry));
  return [...record.hooks.map(({ name }) => name), RECORD_HOOK].flatMap((hook) => {
    const [entry = {}, before] = [entryOf(gate, hook), entryOf(installed, hook)];
    const isStricter = entry['failurePolicy'] === 'Fail' && at(before, 'failurePolicy') !== 'Fail';
    const isNew = hasPairs !== hadPairs || !jsonEqual(entry['clientConfig'], at(before, 'clientConfig'));
    const isPair = hasSecretPath(pathOf(entry)) && (hasPairs || keyOf(pathOf(entry)) !== '');
    return isStricter || isNew ? [{ hook, entry, isPair }] : [];
  });
}

/**
 * Runs `change` once each unproven webhook has answered the API server, and returns when the API server uses what `change` wrote: it loads webhook
 * configurations in the order of their writes, and the probe is deleted last. `prepare` runs when the nodes can see the probe.
 * Throws CLI_HOOK_UNREACHABLE, CLI_INSTALL.
 */
export async function withProbe(
  terminal: Terminal,
  kube: KubeApi,
  plan: ProbePlan,
  change: () => Promise<void>,
  prepare?: () => Promise<void>,
): Promise<void> {
  const probe = new Probe(terminal, kube, plan);
  await probe.create();
  try {
    await probe.untilLoaded();
    await prepare?.();
    await probe.proveHooks();
    await change();
  } catch (error) {
    // The first error is the one to act on, and a later `install` deletes the probe.
    await refusalOf(probe.delete());
    throw error;
  }
  await probe.delete();
  await probe.untilUnloaded();
}

class Probe {
  readonly #terminal: Terminal;
  readonly #kube: KubeApi;
  readonly #plan: ProbePlan;
  /** Also the label of the marker: an entry for a Service that does not exist, which fails at once while the API server has the probe. */
  readonly #name = PROBE_PREFIX + randomBytes(6).toString('hex');
  readonly #targets: readonly (Target & { readonly label: string })[];

  constructor(terminal: Terminal, kube: KubeApi, plan: ProbePlan) {
    this.#terminal = terminal;
    this.#kube = kube;
    this.#plan = plan;
    this.#targets = unprovenHooks(plan).map((target, i) => ({ ...target, label: `${this.#name}-${i}` }));
  }

  async create(): Promise<void> {
    const name = this.#name;
    const webhooks = [
      probeEntry(name, { service: { namespace: this.#plan.probeNamespace, name, port: 443 } }),
      ...this.#targets.flatMap(({ label, entry, isPair }) => {
        const single = probeEntry(label, entry['clientConfig'] ?? null);
        return isPair ? confirmedEntries(single) : [single];
      }),
    ];
    // Without its label, a platform would rewrite the selectors.
    const metadata = { name, labels: this.#plan.gate.metadata.labels };
    await this.#post(CONFIGURATIONS, { ...CONFIGURATION_TYPE, metadata, webhooks });
  }

  async delete(): Promise<void> {
    const abandoned = leftProbes(this.#plan.configurations, this.#terminal.nowMs() - ABANDONED_AFTER_MS);
    await write(this.#kube, deleting('--wait=false', `validatingwebhookconfiguration/${this.#name}`, ...abandoned));
  }

  async untilLoaded(): Promise<void> {
    const isFinal = (answer: string): boolean =>
      this.#isMarker(answer) ||
      statusIn(answer).causes.some((cause) => cause === 'may-not-create' || cause === 'unknown-namespace');
    const answer = await this.#poll(this.#name, this.#name, LOAD_MAX_MS, isFinal);
    if (!this.#isMarker(answer))
      throw new ChainError('CLI_INSTALL', {
        problem: `cannot test the webhooks: ${answer || 'the API server does not call a new webhook'}`,
        remedy: `Nothing was changed. The namespace ${this.#plan.probeNamespace} must exist, and you must be allowed to create Leases in it.`,
      });
  }

  async proveHooks(): Promise<void> {
    for (const { hook, entry, label, isPair } of this.#targets) {
      const prove = async (name: string, isProof: (answer: string) => boolean): Promise<void> => {
        const answer = await this.#poll(label, name, this.#plan.probeTimeoutMs, isProof);
        if (!isProof(answer)) throw await unreachableHook(this.#kube, hook, entry, answer);
      };
      // Both entries of a pair have names that begin with the label.
      const isOurs = (answer: string): boolean => answer.includes(`${label}.`);
      // A webhook refuses its own canary, and the record webhook refuses nothing.
      if (hook !== RECORD_HOOK)
        await prove(
          canaryName(hook),
          (answer) => isOurs(answer) && answer.includes(`canary answered by the hook ${hook}:`),
        );
      // Any other name is admitted, but by a pair only if both of its routes work.
      if (hook === RECORD_HOOK || isPair) await prove(canaryName(RECORD_HOOK), (answer) => !isOurs(answer));
    }
  }

  async untilUnloaded(): Promise<void> {
    const isGone = (answer: string): boolean => !this.#isMarker(answer);
    if (!isGone(await this.#poll(this.#name, this.#name, LOAD_MAX_MS, isGone)))
      throw new ChainError('CLI_INSTALL', {
        problem: 'the gate was written, but the API server has not loaded it within a minute',
        remedy: 'See the log of the API server, and `kubectl chain check`.',
      });
  }

  #isMarker(answer: string): boolean {
    return answer.includes(probeEntryName(this.#name));
  }

  /**
   * Repeats a dry run, and returns the last refusal; '' if it was admitted. The API server reports only the fastest refusal, so the
   * object is a Lease, which no gate matches.
   */
  async #poll(label: string, name: string, timeoutMs: number, isFinal: (answer: string) => boolean): Promise<string> {
    const path = `/apis/coordination.k8s.io/v1/namespaces/${this.#plan.probeNamespace}/leases?dryRun=All`;
    const metadata = { name, labels: { [PROBE_LABEL]: label } };
    const object = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata };
    return poll(this.#terminal, POLL_MS, async ({ elapsedMs }) => {
      const answer = (await refusalOf(this.#post(path, object))) ?? '';
      return isFinal(answer) || elapsedMs() >= timeoutMs ? answer : undefined;
    });
  }

  #post(path: string, object: object): Promise<unknown> {
    return this.#kube.run(['create', `--raw=${path}`, '--filename=-'], JSON.stringify(object));
  }
}
