import {
  announcedClient,
  entryNamesOf,
  hookClientHash,
  hookEntryHash,
  hookEntryName,
  hookEntryProblems,
  isAsVoted,
  isHookEntry,
  RECORD_HOOK,
  textAt,
  installedHook,
  NARROWED,
  OUTDATED_EXEMPTIONS,
  scopeLag,
  type InstalledHook,
  type ClusterOperators,
  type ExclusionSettings,
} from '../../change/index.ts';
import { coversScope, NO_ZONE } from '../../governance/scope-order.ts';
import type { ZoneRequest } from '../../governance/zone-rules.ts';
import { isClosed } from '../../governance/zone.ts';
import type { GateScope, GateScopes, Zone } from '../../types/zone.ts';
import type { Sha256 } from '../../ports/crypto.ts';
import type { Hash } from '../../types/brand.ts';
import type { ExpectedHook, ExpectedHooks, Finding, SeenHook } from '../../modules/findings/types.ts';
import type { JsonObject } from '../../types/json.ts';
import { problemDefaults, type Detector, type Problem } from './detector.ts';
import type { SecretHistory } from './secret-history.ts';
import { progressOf, type WatchProgress } from '../health.ts';
import { earliestExpiryMs } from '../../pki/read-certificate.ts';
import type { Informer } from '../../kube/informer.ts';

export const WEBHOOK_CONFIGURATIONS = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations';
export const GUARD_POLICIES = '/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies';
export const GUARD_BINDINGS = '/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings';

interface Deps {
  readonly watch: Informer;
  readonly hooks: () => readonly string[];
  /** Undefined while the chain expects nothing. */
  readonly expectedGate: () => ExpectedHooks | undefined;
  readonly exclusions: () => ExclusionSettings;
  readonly operators: () => ClusterOperators;
  readonly scopes: () => GateScopes;
  /** The configurations as the API server has them now. */
  readonly list: () => Promise<readonly JsonObject[]>;
  /** True once everything that was decided before the call is executed here. */
  readonly caughtUp: () => Promise<boolean>;
  /** When this observer last saw the gate, if that was before its start. */
  readonly unseenSinceMs?: () => number | undefined;
  readonly secrets?: Pick<SecretHistory, 'check'>;
  readonly sha256: Sha256;
}

/** Compares the webhooks' entries with the expected ones. An entry may be in any webhook configuration, and one correct entry is enough. */
export class WebhookDetector implements Detector {
  readonly name = 'webhooks';
  readonly kinds = ['webhook'] as const;
  readonly #deps: Deps;
  readonly #hashes = new WeakMap<JsonObject, Hash>();
  /** The last result for an entry that is not identical to the expected one, by webhook. */
  readonly #lastResults = new Map<
    string,
    { readonly found: Hash; readonly hash: Hash; readonly isExpected: boolean }
  >();
  /** The webhooks of each configuration, while the votes that they were read under stay the same. */
  #read = new WeakMap<JsonObject, Map<string, InstalledHook | undefined>>();
  #readUnder: readonly unknown[] = [];
  /** The webhooks that `verifyNarrowing` has seen narrowed. */
  #verified: readonly string[] = [];

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  readonly isReady = (): boolean => this.#deps.watch.isSynced && this.#deps.expectedGate() !== undefined;
  readonly reported = (): void => undefined;
  readonly progress = (): WatchProgress => progressOf(this.#deps.watch);

  readonly problems = (): readonly Problem[] =>
    (this.#deps.expectedGate()?.hooks ?? []).flatMap((expected) => this.#problemOf(expected) ?? []);

  readonly isSettled = ({ subject }: Pick<Finding, 'subject'>): boolean => !this.#narrowedHooks().includes(subject);

  /**
   * A zone and the vote for it arrive by different paths, so a lagging log or watch makes an honest zone look too narrow. That becomes a problem
   * only when neither lags.
   */
  async verifyNarrowing(): Promise<void> {
    const narrowed = this.#narrowedHooks();
    this.#verified = this.#verified.filter((name) => narrowed.includes(name));
    if (narrowed.length === this.#verified.length) return;
    const live = await this.#deps.list();
    const stillNarrowed = this.#narrowedHooks(live);
    if (await this.#deps.caughtUp())
      this.#verified = this.#narrowedHooks(live).filter((name) => stillNarrowed.includes(name));
  }

  /** Whether every webhook of the gate has a correct entry that covers this scope. */
  isInstalled(scope: GateScope): boolean {
    const gates = this.#deps.hooks().filter((name) => name !== RECORD_HOOK);
    return gates.every((name) =>
      this.#hooksOf(name).some((hook) => coversScope(hook.scope, scope) && this.#isRight(hook, name)),
    );
  }

  /** The uids of the configurations with a correct entry of the gate, sorted; none unless every webhook has one. */
  gateUids(): readonly string[] {
    const gates = this.#deps.hooks().filter((name) => name !== RECORD_HOOK);
    const holders = gates.map((name) =>
      this.#deps.watch.objects.filter((one) => this.#hooksOf(name, [one]).some((hook) => this.#isRight(hook, name))),
    );
    if (holders.some((configurations) => configurations.length === 0)) return [];
    return [...new Set(holders.flat().map((one) => textAt(one, 'metadata', 'uid')))].sort();
  }

  /** Whether an installed entry has this request in its closed zone. That zone may be wider than the policies need. */
  failsClosed(request: ZoneRequest): boolean {
    const gates = this.#deps.hooks().filter((name) => name !== RECORD_HOOK);
    return gates.some((name) => this.#hooksOf(name).some(({ scope }) => isClosed(scope.zone, request)));
  }

  /** True if the exclusions in the installed entries differ from those that were voted, because `kubectl chain install` has not been run since. */
  get lacksOperators(): boolean {
    const operators = this.#deps.operators();
    const entries = this.#deps.hooks().flatMap((hook) => this.#installed(hook));
    return entries.some((entry) => !isAsVoted(entry, operators));
  }

  /** Those whom a vote lets repair, and an installed zone still refuses. That is safe, but they must not find out during an outage. */
  get recoveryUsersMissing(): readonly string[] {
    const zones = this.#deps.hooks().flatMap((name) => this.#hooksOf(name).flatMap(({ scope }) => scope.zone ?? []));
    const voted = this.#deps.scopes().required.zone?.recoveryUsers ?? [];
    return voted.filter((user) => zones.some(({ recoveryUsers }) => recoveryUsers?.includes(user) !== true));
  }

  /** How correct entries lag behind the votes. Any other entry is a finding instead. */
  lag(proposed: () => Zone | undefined): readonly string[] {
    const { required } = this.#deps.scopes();
    const gates = this.#deps.hooks().filter((name) => name !== RECORD_HOOK);
    const hooks = gates.flatMap((name) => this.#hooksOf(name).filter((hook) => this.#isRight(hook, name)));
    // Live proposals can only excuse a difference, so they are not read while there is none.
    const behind = hooks.filter(({ scope }) => scopeLag(scope, required, undefined).length > 0);
    const lag = behind.flatMap(({ scope }) => scopeLag(scope, required, proposed()));
    return [...new Set(lag), ...(this.lacksOperators ? [OUTDATED_EXEMPTIONS] : [])];
  }

  /** When the first CA certificate in the installed entries expires; Infinity if they have none. */
  authoritiesEndMs(): number {
    const entries = this.#deps.hooks().flatMap((hook) => this.#installed(hook));
    const bundles = new Set(entries.map((entry) => textAt(entry, 'clientConfig', 'caBundle')));
    return Math.min(
      ...[...bundles].map((bundle) => earliestExpiryMs(Buffer.from(bundle, 'base64').toString('latin1'))),
    );
  }

  /**
   * Entries that the chain may expect in future: those of new webhooks, and announced ones. None of them lets more changes through than an entry that
   * this binary creates.
   */
  unknown(): readonly SeenHook[] {
    const known = this.#deps.expectedGate()?.hooks ?? [];
    return this.#deps.hooks().flatMap((name) => {
      const expected = known.find((hook) => hook.name === name);
      const entries = this.#hooksOf(name).map(({ entry }) => entry);
      if (expected !== undefined && entries.some((entry) => this.#isExpected(entry, expected))) return [];
      const entry = entries.find((candidate) =>
        expected === undefined ? this.#isValidEntry(candidate, name) : this.#isAnnounced(candidate, expected),
      );
      return entry === undefined ? [] : [{ name, hash: this.#hashOf(entry), client: this.#clientOf(entry, expected) }];
    });
  }

  /** Whether this detector is responsible for the whole configuration: each entry belongs to a webhook, and is either correct or not found anywhere else. */
  isPartOfGate(configuration: JsonObject): boolean {
    const entries = entriesOf(configuration);
    const isOfKind = textAt(configuration, 'kind') === 'ValidatingWebhookConfiguration';
    return (
      isOfKind && entries.length > 0 && entries.every((entry) => this.#isWatched(configuration, textAt(entry, 'name')))
    );
  }

  #isWatched(configuration: JsonObject, entryName: string): boolean {
    const name = this.#deps.hooks().find((hook) => entryNamesOf(hook).includes(entryName));
    if (name === undefined) return false;
    // Whatever its scope: this may be an earlier version of the configuration, from before a vote widened the zone.
    const scopes = { ...this.#deps.scopes(), confirmed: { namespaces: [], zone: NO_ZONE } };
    const hook = installedHook(entriesOf(configuration), name, scopes, this.#deps.operators().known);
    if (hook !== undefined && this.#isRight(hook, name)) return true;
    return this.#expected(name) !== undefined && this.#wrongHooks(name) !== undefined;
  }

  #expected(name: string): ExpectedHook | undefined {
    return this.#deps.expectedGate()?.hooks.find((hook) => hook.name === name);
  }

  #isRight({ entry }: InstalledHook, name: string): boolean {
    const expected = this.#expected(name);
    if (expected === undefined) return this.#isValidEntry(entry, name);
    return this.#isExpected(entry, expected) || this.#isAnnounced(entry, expected);
  }

  /** What is installed in place of a correct entry, in the same order for every observer; undefined if there is a correct one. */
  #wrongHooks(
    name: string,
    configurations?: readonly JsonObject[],
  ): readonly (InstalledHook & { readonly hash: Hash })[] | undefined {
    const hooks = this.#hooksOf(name, configurations);
    if (hooks.some((hook) => this.#isRight(hook, name))) return undefined;
    return hooks
      .map((hook) => ({ ...hook, hash: this.#hashOf(hook.entry) }))
      .sort((a, b) => (a.hash < b.hash ? -1 : 1));
  }

  #narrowedHooks(configurations?: readonly JsonObject[]): readonly string[] {
    const names = (this.#deps.expectedGate()?.hooks ?? []).map(({ name }) => name);
    return names.filter((name) => this.#wrongHooks(name, configurations)?.[0]?.flaw === NARROWED);
  }

  /** This runs twice a second, and checking an entry of another edition takes time. */
  #isExpected(entry: JsonObject, { name, hash }: ExpectedHook): boolean {
    const found = this.#hashOf(entry);
    if (found === hash) return true;
    const last = this.#lastResults.get(name);
    if (last?.found === found && last.hash === hash) return last.isExpected;
    const isExpected = isHookEntry(entry, name, hash, this.#deps.sha256);
    this.#lastResults.set(name, { found, hash, isExpected });
    return isExpected;
  }

  /** Entries are long, and this runs twice a second: the hash is kept until somebody changes them. */
  #hashOf(entry: JsonObject): Hash {
    const known = this.#hashes.get(entry);
    if (known !== undefined) return known;
    const hash = hookEntryHash(entry, this.#deps.sha256);
    this.#hashes.set(entry, hash);
    return hash;
  }

  #clientOf(entry: JsonObject, expected: ExpectedHook | undefined): Hash {
    const [client, { sha256 }] = [entry['clientConfig'] ?? null, this.#deps];
    return announcedClient(client, expected?.announced ?? [], sha256) ?? hookClientHash(client, sha256);
  }

  #isValidEntry(entry: JsonObject, name: string): boolean {
    return hookEntryProblems(entry, name, this.#deps.exclusions()).length === 0;
  }

  #isAnnounced(entry: JsonObject, { name, announced }: ExpectedHook): boolean {
    return (
      announcedClient(entry['clientConfig'] ?? null, announced, this.#deps.sha256) !== undefined &&
      this.#isValidEntry(entry, name)
    );
  }

  #problemOf({ name, hash }: ExpectedHook): Problem | undefined {
    const wrong = this.#wrongHooks(name);
    const regress = wrong === undefined ? this.#deps.secrets?.check(name, this.#deps.watch.objects) : undefined;
    if (wrong === undefined && regress === undefined) return undefined;
    const found = wrong?.[0];
    if (found?.flaw === NARROWED && !this.#verified.includes(name)) return undefined;
    const sinceMs = name === RECORD_HOOK ? undefined : this.#deps.unseenSinceMs?.();
    const coverage = sinceMs === undefined ? null : { sinceMs, compared: 0 };
    const base = { ...problemDefaults, kind: 'webhook' as const, subject: name, coverage };
    // With this value, a ratification leaves the expected entry as it is.
    if (regress !== undefined)
      return { ...base, value: hash, detail: `the entry ${hookEntryName(name)} has gone back: ${regress}` };
    if (found === undefined)
      return {
        ...base,
        detail: `no webhook configuration has the entry ${hookEntryName(name)}: changes are not reviewed by this hook`,
      };
    const fields =
      found.flaw === undefined ? hookEntryProblems(found.entry, name, this.#deps.exclusions()) : [found.flaw];
    const what = fields.join(', ') || (name === RECORD_HOOK ? 'clientConfig or failurePolicy' : 'clientConfig');
    return { ...base, value: found.hash, detail: `the entry ${hookEntryName(name)} is not the expected one: ${what}` };
  }

  #hooksOf(name: string, configurations = this.#deps.watch.objects): readonly InstalledHook[] {
    return configurations.flatMap((configuration) => this.#hookIn(configuration, name) ?? []);
  }

  #hookIn(configuration: JsonObject, name: string): InstalledHook | undefined {
    const votes = [this.#deps.scopes(), this.#deps.operators().known] as const;
    if (votes.some((vote, i) => vote !== this.#readUnder[i])) [this.#read, this.#readUnder] = [new WeakMap(), votes];
    const hooks = this.#read.get(configuration) ?? new Map<string, InstalledHook | undefined>();
    this.#read.set(configuration, hooks);
    if (!hooks.has(name)) hooks.set(name, installedHook(entriesOf(configuration), name, ...votes));
    return hooks.get(name);
  }

  #installed(hook: string): JsonObject[] {
    return this.#deps.watch.objects.flatMap((object) =>
      entriesOf(object).filter((entry) => textAt(entry, 'name') === hookEntryName(hook)),
    );
  }
}

const entriesOf = (configuration: JsonObject): readonly JsonObject[] =>
  (configuration['webhooks'] ?? []) as JsonObject[];
