import type { ClusterId, Hash } from '../../types/brand.ts';
import type { ClusterRecord } from '../../types/chain.ts';
import type { ExpectedHook, ExpectedHooks, SeenHook, GuardSeenPayload } from './types.ts';
import type { ConfigChange } from '../../types/config-change.ts';
import { hookClientHash, RECORD_HOOK } from '../../change/index.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { versionHash } from '../../ledger/version-hash.ts';
import { clusterRecord, observerNode, observersNeeded } from '../../execution/active-config.ts';
import { checkReplaces, invalidConfig } from '../../execution/config-refusal.ts';
import { done, type Execution, type Outcome } from '../../execution/execution.ts';
import { newestVersionFirst } from '../../execution/resource-version.ts';
import { expectedHooksKey } from './state-keys.ts';

/**
 * An observer has found entries of webhooks for which the chain expects nothing yet, or for which a vote announced another
 * address or authority. The chain then expects what min(f+1, observers) organisations found identically, until a vote
 * changes it. Address and authority depend on the installation, so nobody could derive them from the chain. The rest of
 * an entry can be derived; observers do that, and report no entry that lets more through. Throws
 * LEDGER_CLUSTER_UNKNOWN, LEDGER_NOT_AN_OBSERVER, LEDGER_GUARD.
 */
export function executeGuardSeen(x: Execution, payload: GuardSeenPayload): Outcome {
  const { cluster, org } = observerNode(x.docs, x.validators, payload.cluster, payload.node);
  const expectation = expectedHooksOf(x, cluster.name);
  const hooks = payload.hooks.filter((seen) => expectable(cluster).includes(seen.name) && isNew(expectation, seen));
  if (hooks.length === 0)
    throw new ChainError('LEDGER_GUARD', { cluster: cluster.name, reason: 'the chain already expects this entry' });
  const own = { org, hooks, throughVersion: payload.throughVersion };
  const before = expectation.seen.find((other) => other.org === org);
  if (before !== undefined && sameHooks(before.hooks, hooks))
    throw new ChainError('LEDGER_GUARD', { cluster: cluster.name, reason: 'its organisation already reported it' });
  const seen = [...expectation.seen.filter((other) => other.org !== org && cluster.observers.includes(other.org)), own];
  x.docs.put(expectedHooksKey(cluster.name), adopted(x, cluster, { ...expectation, seen }));
  return done();
}

/** Names of the entries that may be expected: those of the webhook groups, and of the record webhook, which has no group. */
function expectable({ hooks }: ClusterRecord): readonly string[] {
  return [...hooks.map(({ name }) => name), RECORD_HOOK];
}

function adopted(x: Execution, cluster: ClusterRecord, expectation: ExpectedHooks): ExpectedHooks {
  const needed = observersNeeded(x.validators.length, cluster);
  let result = expectation;
  for (const name of expectable(cluster)) {
    const agreed = agreedHook(expectation, name, needed);
    if (agreed === undefined) continue;
    const announced = expectation.hooks.find((hook) => hook.name === name)?.announced ?? [];
    // Earlier announcements become invalid: installing one of them now would restore an old state.
    result = withHook(result, {
      name,
      hash: agreed.hash,
      announced: announced.slice(announced.indexOf(agreed.client) + 1),
    });
  }
  if (result === expectation) return expectation;
  const versions = expectation.seen.map(({ throughVersion }) => throughVersion).sort(newestVersionFirst);
  const seen = expectation.seen.filter(({ hooks }) => hooks.some((hook) => isNew(result, hook)));
  // Only the first webhook sets the version: a webhook that is added later does not make older objects accepted.
  const throughVersion = expectation.hooks.length === 0 ? (versions[needed - 1] ?? '0') : expectation.throughVersion;
  return { ...result, seen, throughVersion, sinceMs: expectation.hooks.length === 0 ? x.timeMs : expectation.sinceMs };
}

/** The entry of a webhook on which `needed` organisations agree. */
function agreedHook(expectation: ExpectedHooks, name: string, needed: number): SeenHook | undefined {
  const sightings = expectation.seen.flatMap(({ hooks }) =>
    hooks.filter((hook) => hook.name === name && isNew(expectation, hook)),
  );
  return sightings.find((hook) => sightings.filter((other) => sameHook(hook, other)).length >= needed);
}

function isNew(expectation: ExpectedHooks, { name, hash, client }: SeenHook): boolean {
  const expected = expectation.hooks.find((hook) => hook.name === name);
  return expected === undefined || (expected.hash !== hash && expected.announced.includes(client));
}

/**
 * The committee announces another address or authority of a webhook, so that its appearance causes no finding. The
 * expected entry stays valid until the observers have found the new one. Throws GOVERNANCE_CONFIG_INVALID,
 * GOVERNANCE_CONFIG_CONFLICT.
 */
export function announceHook(x: Execution, change: Extract<ConfigChange, { type: 'guard-put' }>): void {
  const { type, cluster, hook: name, announced, replaces } = change;
  const expected = x.docs.get(expectedHooksKey(cluster))?.hooks.find((hook) => hook.name === name);
  if (expected === undefined || clusterRecord(x.docs, cluster) === undefined)
    throw invalidConfig(type, `the chain expects no entry for webhook ${name} of cluster ${cluster}`);
  checkReplaces(type, name, versionHash(x.chain.sha256, expected), replaces);
  const expectation = expectedHooksOf(x, cluster);
  // The API server has its own order of fields, so the hash is over the canonical form.
  const clients = announced.map(({ url, caBundle }) => hookClientHash({ url, caBundle }, x.chain.sha256));
  x.docs.put(expectedHooksKey(cluster), withHook(expectation, { ...expected, announced: clients }));
}

/**
 * After a vote that accepts the current entry. An empty hash: nothing is expected of the webhook until observers find it
 * again.
 */
export function expectHook(x: Execution, cluster: ClusterId, name: string, hash: Hash | ''): void {
  const expectation = expectedHooksOf(x, cluster);
  const without = { ...expectation, hooks: expectation.hooks.filter((hook) => hook.name !== name) };
  x.docs.put(expectedHooksKey(cluster), hash === '' ? without : withHook(without, { name, hash, announced: [] }));
}

/** After a vote that accepts the objects as they are, up to this version. */
export function acceptThrough(x: Execution, cluster: ClusterId, throughVersion: string): void {
  const expectation = expectedHooksOf(x, cluster);
  if (newestVersionFirst(throughVersion, expectation.throughVersion) < 0)
    x.docs.put(expectedHooksKey(cluster), { ...expectation, throughVersion });
}

function expectedHooksOf(x: Execution, cluster: ClusterId): ExpectedHooks {
  return (
    x.docs.get(expectedHooksKey(cluster)) ?? {
      v: 1,
      cluster,
      hooks: [],
      throughVersion: '0',
      sinceMs: x.timeMs,
      seen: [],
    }
  );
}

function withHook(expectation: ExpectedHooks, hook: ExpectedHook): ExpectedHooks {
  const others = expectation.hooks.filter(({ name }) => name !== hook.name);
  return { ...expectation, hooks: [...others, hook].sort((a, b) => (a.name < b.name ? -1 : 1)) };
}

function sameHooks(a: readonly SeenHook[], b: readonly SeenHook[]): boolean {
  return a.length === b.length && a.every((hook) => b.some((other) => sameHook(hook, other)));
}

function sameHook(a: SeenHook, b: SeenHook): boolean {
  return a.name === b.name && a.hash === b.hash && a.client === b.client;
}
