import {
  hookAddress,
  webhookConfiguration,
  type HookAddress,
  type HookEndpoint,
  type HookProfile,
} from '../../../src/change/index.ts';
import { ChainError } from '../../../src/errors/chain-error.ts';
import type { ClusterRecord } from '../../../src/types/chain.ts';
import type { ValidatingWebhookConfiguration } from '../../../src/types/kubernetes.ts';
import type { Zone } from '../../../src/types/zone.ts';
import { caBundleOf } from '../chain/session.ts';

/** Choices of the person who installs the gate. */
export interface GateOptions {
  readonly name: string;
  readonly failurePolicy: string;
  readonly profile: string;
  readonly webhookCa?: string;
  readonly nodeAgent?: readonly string[];
  readonly recordHook?: string;
}

/** Throws CLI_USAGE for an impossible name of a Service. */
export function addressOf(url: string): HookAddress {
  const address = hookAddress(url);
  if (address === undefined)
    throw new ChainError('CLI_USAGE', {
      problem: `${url}: the address of a Service must be https://NAME.NAMESPACE.svc:PORT/PATH`,
    });
  return address;
}

/** Address of each hook in the record. Throws CLI_USAGE if one is missing or there are too many. */
export function hookUrls(
  { hooks, name: cluster }: ClusterRecord,
  given: readonly string[],
): ReadonlyMap<string, string> {
  const urls = new Map(
    given.map((text) => {
      const at = text.indexOf('=');
      const url = text.slice(at + 1);
      if (at < 1 || !URL.canParse(url) || new URL(url).protocol !== 'https:')
        throw new ChainError('CLI_USAGE', { problem: `--hook ${text}: must be NAME=https://HOST:PORT/PATH` });
      addressOf(url);
      return [text.slice(0, at), url] as const;
    }),
  );
  const names = hooks.map(({ name }) => name).join(', ');
  const missing = hooks.find(({ name }) => !urls.has(name));
  if (missing !== undefined)
    throw new ChainError('CLI_USAGE', {
      problem: `--hook ${missing.name}=URL is missing: cluster ${cluster} has the hooks ${names}`,
    });
  if (urls.size !== hooks.length)
    throw new ChainError('CLI_USAGE', { problem: `cluster ${cluster} has the hooks ${names}, and no other` });
  return urls;
}

/** The webhook configuration. Throws CLI_USAGE. */
export function gateOf(
  record: ClusterRecord,
  zone: Zone | undefined,
  urls: ReadonlyMap<string, string>,
  options: GateOptions,
  labels: Readonly<Record<string, string>> | undefined,
): ValidatingWebhookConfiguration {
  const { failurePolicy, name, profile } = options;
  if (!isProfile(profile))
    throw new ChainError('CLI_USAGE', { problem: `--profile ${profile}: must be standard or strict` });
  const hooks = endpoints(record, urls, options);
  const configuration = webhookConfiguration({
    name,
    ...(labels === undefined ? {} : { labels }),
    failurePolicy: failurePolicyOf(failurePolicy),
    exclusions: {
      ...(options.nodeAgent === undefined ? {} : { nodeAgents: options.nodeAgent }),
      operators: record.operators ?? [],
      namespaces: record.namespaces,
    },
    zone,
    profile,
    hooks,
    record: {
      name: 'record',
      ...addressOf(recordUrl(urls, options.recordHook)),
      caBundle: hooks[0]?.caBundle ?? '',
    },
  });
  // Set explicitly, although they are the defaults: otherwise an apply would keep a selector that somebody has narrowed.
  const webhooks = (configuration.webhooks ?? []).map((entry) => ({
    namespaceSelector: {},
    objectSelector: {},
    ...entry,
  }));
  return { ...configuration, webhooks };
}

function isProfile(text: string): text is HookProfile {
  return text === 'standard' || text === 'strict';
}

/** The nodes of the first hook answer it too, under a separate path. */
export function recordUrl(urls: ReadonlyMap<string, string>, given: string | undefined): string {
  if (given !== undefined) {
    if (URL.canParse(given) && new URL(given).protocol === 'https:') return given;
    throw new ChainError('CLI_USAGE', { problem: `--record-hook ${given}: must be https://HOST:PORT/PATH` });
  }
  const [first = ''] = urls.values();
  const url = new URL(first);
  const path = url.pathname.replace(/^\/admit(?=\/|$)/, '/record');
  if (path === url.pathname)
    throw new ChainError('CLI_USAGE', {
      problem: `give --record-hook URL: it cannot be derived from ${url.pathname}, which is not below /admit`,
    });
  return Object.assign(url, { pathname: path }).href;
}

function failurePolicyOf(failurePolicy: string): 'Fail' | 'Ignore' {
  if (failurePolicy !== 'Fail' && failurePolicy !== 'Ignore')
    throw new ChainError('CLI_USAGE', { problem: `--failure-policy ${failurePolicy}: must be Fail or Ignore` });
  return failurePolicy;
}

export function endpoints(
  { hooks }: ClusterRecord,
  urls: ReadonlyMap<string, string>,
  { webhookCa }: GateOptions,
): readonly HookEndpoint[] {
  if (webhookCa === undefined)
    throw new ChainError('CLI_USAGE', {
      problem: 'give --webhook-ca FILE: the API server needs it to verify the certificates of the nodes',
    });
  const caBundle = Buffer.from(caBundleOf(webhookCa, 'webhookCa')).toString('base64');
  return hooks.map(({ name }) => ({ name, ...addressOf(urls.get(name) ?? ''), caBundle }));
}
