/** The settings of a gate from the flags of `install`. */
import { hookAddress, type HookAddress, type HookProfile } from '../../../../src/change/index.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import { caBundleOf } from '../../core/chain/session.ts';
import type { GateSettings } from '../../core/installed-gate/settings.ts';
import { isEndpoint } from '../../core/terminal/home.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';

/** Choices of the person who installs the gate. */
export interface GateOptions {
  readonly hook?: readonly string[];
  readonly failurePolicy?: string;
  readonly profile?: string;
  readonly webhookCa?: string;
  /** False: none. */
  readonly nodeAgent?: readonly string[] | false;
  readonly recordHook?: string;
}

/** Each flag overrides the installed setting. Throws CLI_USAGE. */
export function settingsOf(
  record: ClusterRecord,
  flags: GateOptions,
  installed?: GateSettings,
): Omit<GateSettings, 'isConfirmed'> {
  const urls = hookUrls(record, flags.hook ?? [], installed?.urls);
  const { nodeAgent = installed?.nodeAgents ?? [], webhookCa } = flags;
  // Whoever tried the gate with Ignore closes it by repeating the command without that flag.
  const failurePolicy = flags.failurePolicy ?? (flags.hook === undefined ? installed?.failurePolicy : undefined);
  const caBundle =
    webhookCa === undefined ? installed?.caBundle : Buffer.from(caBundleOf(webhookCa, 'webhookCa')).toString('base64');
  if (caBundle === undefined)
    throw usageError('give --webhook-ca FILE: the API server needs it to verify the certificates of the nodes');
  return {
    urls,
    recordUrl: recordUrl(urls, flags.recordHook ?? (installed && keptRecordUrl(installed, urls))),
    caBundle,
    nodeAgents: nodeAgent === false ? [] : nodeAgent,
    profile: profileOf(record, flags.profile ?? installed?.profile ?? 'standard'),
    failurePolicy: failurePolicyOf(failurePolicy ?? 'Fail'),
  };
}

/** Throws CLI_USAGE for an impossible name of a Service. */
export function addressOf(url: string): HookAddress {
  const address = hookAddress(url);
  if (address === undefined)
    throw usageError(`${url}: the address of a Service must be https://NAME.NAMESPACE.svc:PORT/PATH`);
  return address;
}

/** Address of each webhook in the record. Throws CLI_USAGE if one is missing or there are too many. */
export function hookUrls(
  { hooks, name: cluster }: ClusterRecord,
  given: readonly string[],
  installed: ReadonlyMap<string, string> = new Map(),
): ReadonlyMap<string, string> {
  const urls = new Map(
    given.map((text) => {
      const at = text.indexOf('=');
      const url = text.slice(at + 1);
      if (at < 1 || !isEndpoint(url)) throw usageError(`--hook ${text}: must be NAME=https://HOST:PORT/PATH`);
      addressOf(url);
      return [text.slice(0, at), url] as const;
    }),
  );
  for (const [name, url] of installed)
    if (!urls.has(name) && hooks.some((hook) => hook.name === name)) urls.set(name, url);
  const names = hooks.map(({ name }) => name).join(', ');
  const missing = hooks.find(({ name }) => !urls.has(name));
  if (missing !== undefined)
    throw usageError(`--hook ${missing.name}=URL is missing: cluster ${cluster} has the webhooks ${names}`);
  if (urls.size !== hooks.length) throw usageError(`cluster ${cluster} has the webhooks ${names}, and no other`);
  return urls;
}

/** The nodes of the first webhook answer it too, under a separate path. */
export function recordUrl(urls: ReadonlyMap<string, string>, given: string | undefined): string {
  if (given !== undefined) {
    if (!isEndpoint(given)) throw usageError(`--record-hook ${given}: must be https://HOST:PORT/PATH`);
    addressOf(given);
    return given;
  }
  const [first = ''] = urls.values();
  const derived = derivedRecordUrl(first);
  if (derived === undefined)
    throw usageError(
      `give --record-hook URL: it cannot be derived from ${new URL(first).pathname}, which does not start with /admit`,
    );
  return derived;
}

function derivedRecordUrl(hookUrl: string): string | undefined {
  const url = new URL(hookUrl);
  const pathname = url.pathname.replace(/^\/admit(?=\/|$)/, '/record');
  return pathname === url.pathname ? undefined : Object.assign(url, { pathname }).href;
}

/** The record webhook moves with the webhook whose nodes answer it. Undefined if a vote has removed that webhook. */
function keptRecordUrl(installed: GateSettings, urls: ReadonlyMap<string, string>): string | undefined {
  if (installed.recordUrl === undefined) return undefined;
  const { href } = new URL(installed.recordUrl);
  const [hook] = [...installed.urls].find(([, url]) => derivedRecordUrl(url) === href) ?? [];
  if (hook === undefined) return installed.recordUrl;
  const url = urls.get(hook);
  if (url === undefined) return undefined;
  return derivedRecordUrl(url) === href ? installed.recordUrl : derivedRecordUrl(url);
}

function profileOf({ name, failClosed }: ClusterRecord, profile: string): HookProfile {
  if (profile !== 'standard' && profile !== 'strict')
    throw usageError(`--profile ${profile}: must be standard or strict`);
  if (profile === 'strict' && failClosed === 'governed')
    throw usageError(
      `the profile strict would lock cluster ${name}, which has failClosed: governed, because the control plane could not start the chain's own pods while no node is running. Use --profile standard and ratify the finding about the weaker record webhook, or vote for failClosed: all`,
    );
  return profile;
}

function failurePolicyOf(failurePolicy: string): 'Fail' | 'Ignore' {
  if (failurePolicy !== 'Fail' && failurePolicy !== 'Ignore')
    throw usageError(`--failure-policy ${failurePolicy}: must be Fail or Ignore`);
  return failurePolicy;
}
