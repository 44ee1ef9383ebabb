import {
  canaryNamespace,
  GATE_SUBJECT,
  isProbe,
  pathKeysName,
  RECORD_HOOK,
  isGuardPolicy,
} from '../../change/index.ts';
import { CanaryDetector, type CanaryRound } from './canary-detector.ts';
import { zonedHooks } from './zoned-hooks.ts';
import type { Detector } from './detector.ts';
import { GuardPolicyDetector } from './guard-policy-detector.ts';
import { ReinstallDetector } from './reinstall-detector.ts';
import { SecretHistory } from './secret-history.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { clusterVersion, NewHookReporter } from '../report/new-hook-reporter.ts';
import { reportScope, type ScopeReport } from '../report/scope-reporter.ts';
import { Informer } from '../../kube/informer.ts';
import { CertificateDetector, SIGNING_REQUESTS } from './certificate-detector.ts';
import { GUARD_BINDINGS, GUARD_POLICIES, WEBHOOK_CONFIGURATIONS, WebhookDetector } from './webhook-detector.ts';
import { nativeBackend } from '../../crypto/index.ts';
import type { SeenHook } from '../../modules/findings/types.ts';
import type { JsonObject } from '../../types/json.ts';
import type { ObserverStatus } from '../../types/observing.ts';
import type { DetectorContext } from '../context.ts';
import type { ZoneRequest } from '../../governance/zone-rules.ts';

const { sha256 } = nativeBackend;
const policyName = 'guard/policy';

interface Deps extends DetectorContext {
  readonly publishHooks: (hooks: readonly SeenHook[], throughVersion: string) => Promise<void>;
  readonly publishScope: (report: ScopeReport) => Promise<void>;
  readonly caughtUp: () => Promise<boolean>;
  readonly isCurrent: () => boolean;
  /** The version of the rules; undefined until this node has the key of the cluster. */
  readonly appVersion: () => number | undefined;
  /** What the other parts of this node store. */
  readonly nodeLocal: DetectorContext['local'];
  /** There may be something to report. */
  readonly onChange: () => void;
  readonly onRound: (round: CanaryRound) => void;
}

/** Watches the gate itself: its webhooks, the objects that protect them, and certificates that allow bypassing it. */
export class GateDetectors {
  readonly detectors: readonly Detector[];
  readonly #deps: Deps;
  readonly #watches: readonly Informer[];
  readonly #webhooks: WebhookDetector;
  readonly #reinstalls: ReinstallDetector;
  readonly #canary: CanaryDetector;
  readonly #newHooks: NewHookReporter;

  constructor(deps: Deps) {
    const { http, org, findings, turns, exclusions, publishHooks, onChange, warn } = deps;
    const watch = (path: string, changed = onChange): Informer => new Informer(path, { http, onChange: changed, warn });
    const configurations = watch(WEBHOOK_CONFIGURATIONS, () => {
      this.#canary.soon();
      onChange();
    });
    const requests = watch(SIGNING_REQUESTS, () => {
      // Certificate requests are in no namespace.
      if (findings.namespaces() === undefined) certificates.check();
      onChange();
    });
    const [policies, bindings] = [watch(GUARD_POLICIES), watch(GUARD_BINDINGS)];
    const certificates = new CertificateDetector(requests, exclusions.list);
    this.#deps = deps;
    this.#watches = [configurations, policies, bindings, requests];
    this.#webhooks = webhookDetector(deps, configurations, () => reinstalls.unseenSinceMs);
    const reinstalls: ReinstallDetector = reinstallDetector(deps, this.#webhooks);
    this.#reinstalls = reinstalls;
    this.#canary = canaryDetector(deps, configurations);
    this.#newHooks = new NewHookReporter({
      http,
      org,
      unknown: () => (configurations.isSynced ? this.#webhooks.unknown() : []),
      expectedGate: () => findings.expectedGate(),
      publish: async (hooks, version) => {
        if (turns.isDue(`hooks ${JSON.stringify(hooks)}`)) await publishHooks(hooks, version);
      },
    });
    this.detectors = [this.#webhooks, reinstalls, this.#canary, policyDetector(deps, policies, bindings), certificates];
  }

  start(): void {
    for (const watch of this.#watches) watch.start();
    this.#canary.start();
  }

  stop(): void {
    this.#canary.stop();
    for (const watch of this.#watches) watch.stop();
  }

  /** Reports webhooks that the chain does not expect yet, and a scope that it does not know yet. */
  async reportNewHooks(): Promise<void> {
    const { org, http, findings, turns, publishScope } = this.#deps;
    await this.#webhooks.verifyNarrowing();
    await this.#newHooks.check();
    if (!this.#webhooks.isReady()) return;
    await reportScope({
      org,
      scopes: findings.scopes,
      isInstalled: (scope) => this.#webhooks.isInstalled(scope),
      clusterVersion: () => clusterVersion(http),
      publish: async (report) => {
        if (turns.isDue(`scope ${report.period}`)) await publishScope(report);
      },
    });
  }

  /** True while a webhook differs from the chain's record: then changes may bypass it. Undefined until the watch is synced. */
  get isOpen(): boolean | undefined {
    if (this.#webhooks.progress().throughMs === undefined) return undefined;
    return this.#webhooks.problems().length > 0;
  }

  /** Whether this process knows that the gate is the one that it saw before, or has reported that it is not. */
  get isRecognised(): boolean {
    return this.#reinstalls.isRecognised;
  }

  sendCanaries(): void {
    this.#canary.soon();
  }

  /** Whether an object is part of the gate. The gate's own detectors check these. */
  isPartOfGate(object: JsonObject): boolean {
    return this.#webhooks.isPartOfGate(object) || isGuardPolicy(object) || isProbe(object);
  }

  readonly failsClosed = (request: ZoneRequest): boolean => this.#webhooks.failsClosed(request);

  status(): Pick<
    ObserverStatus,
    'hooks' | 'operatorsInstalled' | 'recoveryUsersMissing' | 'gateLag' | 'authoritiesEndMs'
  > {
    const authoritiesEndMs = this.#webhooks.authoritiesEndMs();
    const { recoveryUsersMissing } = this.#webhooks;
    const gateLag = this.#webhooks.lag(() => this.#deps.findings.scopes.proposedZone());
    return {
      hooks: this.#canary.proven(),
      operatorsInstalled: !this.#webhooks.lacksOperators,
      ...(recoveryUsersMissing.length > 0 && { recoveryUsersMissing }),
      ...(gateLag.length > 0 && { gateLag }),
      ...(authoritiesEndMs === Infinity ? {} : { authoritiesEndMs }),
    };
  }
}

function secretHistory({ local, nodeLocal, findings, appVersion }: Deps): SecretHistory {
  return new SecretHistory({
    local,
    exposed: (secret) =>
      nodeLocal.json<{ readonly exposed: readonly string[] }>(pathKeysName(secret, sha256))?.exposed ?? [],
    latest: (hook) => findings.latest('webhook', hook),
    // The observer of another company may still run a release that would report this finding as repaired, again and again.
    isInForce: () =>
      findings.record()?.observers.length === 1 || (appVersion() ?? Infinity) >= SINCE_VERSION.stricterFindings,
    sha256,
  });
}

function webhookDetector(deps: Deps, watch: Informer, unseenSinceMs: () => number | undefined): WebhookDetector {
  const { http, caughtUp, findings } = deps;
  const { settings, operators } = deps.exclusions;
  return new WebhookDetector({
    watch,
    hooks: () => [...findings.registeredHooks(), RECORD_HOOK],
    expectedGate: () => findings.expectedGate(),
    exclusions: () => ({ ...settings, namespaces: findings.scopes.current().first.namespaces }),
    operators,
    scopes: () => findings.scopes.current(),
    list: async () => ((await http.get(WEBHOOK_CONFIGURATIONS)) as { readonly items: readonly JsonObject[] }).items,
    caughtUp,
    unseenSinceMs,
    secrets: secretHistory(deps),
    sha256,
  });
}

function reinstallDetector({ findings, local, now, isCurrent }: Deps, webhooks: WebhookDetector): ReinstallDetector {
  return new ReinstallDetector({
    uids: () => webhooks.gateUids(),
    isReady: webhooks.isReady,
    progress: webhooks.progress,
    isCurrent,
    webhookFindings: () => findings.registeredHooks().flatMap((hook) => findings.latest('webhook', hook) ?? []),
    latest: () => findings.latest('unasked', GATE_SUBJECT),
    local,
    sha256,
    now,
    wallClock: Date.now,
  });
}

function canaryDetector(
  { settings, http, local, findings, onChange, onRound, now }: Deps,
  watch: Informer,
): CanaryDetector {
  return new CanaryDetector({
    http,
    local,
    hooks: () => findings.gates(),
    zonedHooks: () => (watch.isSynced ? zonedHooks(findings.gates(), watch.objects) : undefined),
    namespace: () => canaryNamespace(findings.record()),
    ...settings.canary,
    onRound,
    onChange,
    now,
  });
}

function policyDetector({ org, findings, local }: Deps, policies: Informer, bindings: Informer): GuardPolicyDetector {
  return new GuardPolicyDetector({
    policies,
    bindings,
    org,
    latest: () => findings.latest('guard', 'policy'),
    expected: () => local.text(policyName) ?? '',
    expect: (hash) => local.save(policyName, hash),
    sha256,
  });
}
