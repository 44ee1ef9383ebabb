/** The choices of whoever installed a gate. Anybody who may write the webhook configuration can state them, so the chain has to confirm them. */
import {
  announcedClient,
  at,
  confirmedEntries,
  exclusionsFor,
  hookAddress,
  hookEntryName,
  isDecidingEntry,
  isHookEntry,
  RECORD_HOOK,
  singleEntries,
  textAt,
  usersOf,
  webhookConfiguration,
  withoutKey,
  withUrl,
  type HookEndpoint,
  type HookProfile,
} from '../../../../src/change/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import type { ExpectedHook } from '../../../../src/modules/findings/types.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { ValidatingWebhook } from '../../../../src/types/kubernetes.ts';
import type { Zone } from '../../../../src/types/zone.ts';
import { entriesOf, entryOf } from '../../../../src/review/cluster/configurations.ts';

const { sha256 } = nativeBackend;

/** User names, separated by commas. */
export const NODE_AGENTS_ANNOTATION = 'kubectl-chain.dev/node-agents';

export interface GateSettings {
  /** By webhook, without the record webhook. */
  readonly urls: ReadonlyMap<string, string>;
  readonly recordUrl: string | undefined;
  /** PEM in base64. */
  readonly caBundle: string;
  readonly nodeAgents: readonly string[];
  readonly profile: HookProfile;
  readonly failurePolicy: 'Fail' | 'Ignore';
  /** Whether an entry that would show its secret path in errors is installed as a deciding and a confirming one. */
  readonly isConfirmed: boolean;
}

export function hookEndpoints({ hooks }: ClusterRecord, { urls, caBundle }: GateSettings): readonly HookEndpoint[] {
  return hooks.flatMap(({ name }) => {
    const url = urls.get(name);
    return url === undefined ? [] : [{ name, ...hookAddress(url), caBundle }];
  });
}

/** The entries as the API server stores them. */
export function gateEntries(record: ClusterRecord, settings: GateSettings, zone?: Zone): readonly ValidatingWebhook[] {
  const { recordUrl, caBundle, nodeAgents, profile, failurePolicy } = settings;
  const { webhooks = [] } = webhookConfiguration({
    name: '',
    failurePolicy,
    exclusions: { nodeAgents, operators: record.operators ?? [], namespaces: record.namespaces },
    zone,
    profile,
    hooks: hookEndpoints(record, settings),
    ...(recordUrl !== undefined && { record: { name: RECORD_HOOK, ...hookAddress(recordUrl), caBundle } }),
  });
  // Set explicitly, although they are the defaults: otherwise an apply would keep a selector that somebody has narrowed.
  const entries = webhooks.map((entry) => ({ namespaceSelector: {}, objectSelector: {}, ...entry }));
  return settings.isConfirmed ? entries.flatMap(confirmedEntries) : entries;
}

/** Undefined unless the settings of `gate` generate the entries that the chain expects. Other damage to the entries does not matter. */
export function confirmedSettings(
  gate: JsonObject,
  record: ClusterRecord,
  expected: readonly ExpectedHook[],
): GateSettings | undefined {
  const entries = new Map(record.hooks.map(({ name }) => [name, entryOf(gate, name)]));
  const first = entries.values().find((entry) => entry !== undefined);
  if (first === undefined) return undefined;
  const recordEntry = entryOf(gate, RECORD_HOOK);
  // Observers never report an entry that fails open.
  const wasClosed = expected.some(({ name }) => entries.has(name));
  const settings: GateSettings = {
    urls: installedUrls(gate),
    recordUrl: recordEntry && urlOf(recordEntry),
    caBundle: textAt(first, 'clientConfig', 'caBundle'),
    nodeAgents: nodeAgentsOf(gate, first),
    profile: textAt(recordEntry, 'failurePolicy') === 'Fail' ? 'strict' : 'standard',
    failurePolicy: !wasClosed && first['failurePolicy'] === 'Ignore' ? 'Ignore' : 'Fail',
    isConfirmed: entriesOf(gate).some(isDecidingEntry),
  };
  const current = expected.filter(({ name }) => name === RECORD_HOOK || entries.has(name));
  try {
    return current.every((hook) => generates(settings, record, hook)) ? settings : undefined;
  } catch (error) {
    // No entry can have such a user name or address.
    if (isChainError(error)) return undefined;
    throw error;
  }
}

export const urlOf = (entry: JsonObject): string => textAt(withUrl(entry['clientConfig'] ?? null), 'url');

/** Also of webhooks that a vote has removed. */
function installedUrls(gate: JsonObject): ReadonlyMap<string, string> {
  const named = singleEntries(entriesOf(gate)).map(
    (entry) => [textAt(entry, 'name').split('.')[0] ?? '', entry] as const,
  );
  const closed = named.filter(([hook, entry]) => hook !== RECORD_HOOK && entry['name'] === hookEntryName(hook));
  return new Map(closed.map(([hook, entry]) => [hook, urlOf(entry)]));
}

function generates(settings: GateSettings, record: ClusterRecord, { name, hash, announced }: ExpectedHook): boolean {
  // The hash covers neither operators nor the namespaces that votes have appended.
  const scopes = record.namespaces?.map((_, i, all) => ({ namespaces: all.slice(0, i + 1) })) ?? [{}];
  return scopes.some((scope) => {
    const keyed = entryOf({ webhooks: gateEntries({ ...record, ...scope, operators: [] }, settings) }, name);
    if (keyed === undefined) return false;
    const entry = withoutKey(keyed);
    // A vote announces only an address and a CA.
    const isAnnounced = announcedClient(entry['clientConfig'] ?? null, announced, sha256) !== undefined;
    return (isAnnounced && settings.nodeAgents.length === 0) || isHookEntry(entry, name, hash, sha256);
  });
}

/** A gate without the annotation has edition 1 to 4, with one condition for each user. */
function nodeAgentsOf(gate: JsonObject, entry: JsonObject): readonly string[] {
  const annotated = at(gate, 'metadata', 'annotations', NODE_AGENTS_ANNOTATION);
  if (typeof annotated === 'string') return annotated.split(',').filter((user) => user !== '');
  const builtIn = new Set(exclusionsFor().flatMap(({ actor }) => usersOf(actor)));
  return ((entry['matchConditions'] ?? []) as JsonObject[])
    .flatMap((one) => /^!\(request\.userInfo\.username == '([^']+)' && /.exec(textAt(one, 'expression'))?.[1] ?? [])
    .filter((user) => !builtIn.has(user));
}
