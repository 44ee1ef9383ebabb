import { ChainError } from '../../errors/chain-error.ts';
import type { ValidatingWebhook, ValidatingWebhookConfiguration } from '../../types/kubernetes.ts';
import type { Zone } from '../../types/zone.ts';
import type { ExclusionSettings } from '../exclusions/exclusion-list.ts';
import type { MatchCondition } from './condition-syntax.ts';
import { gateConditions, recordConditions } from './match-conditions.ts';
import { zoneEntries } from './zone-entries.ts';

export interface HookEndpoint {
  /** Name of the webhook group in the cluster record. */
  readonly name: string;
  /** https URL with host and port; exactly one of `url` and `service`. */
  readonly url?: string;
  readonly service?: {
    readonly namespace: string;
    readonly name: string;
    readonly path: string;
    readonly port: number;
  };
  /** CA certificates of the webhook, PEM in standard base64. */
  readonly caBundle: string;
}

/** `standard`: if a webhook does not answer, changes by people stop, but the control plane continues. `strict`: then all writes stop. */
export type HookProfile = 'standard' | 'strict';

export interface WebhookConfigurationOptions {
  readonly name: string;
  /** In addition to our own. */
  readonly labels?: Readonly<Record<string, string>>;
  /** One gate entry for each: all must allow a change. */
  readonly hooks: readonly HookEndpoint[];
  /** For the record entry; its `name` is ignored. */
  readonly record?: HookEndpoint;
  readonly profile?: HookProfile;
  /** For the gate only; for people who try it out. */
  readonly failurePolicy?: 'Fail' | 'Ignore';
  readonly timeoutSeconds?: number;
  readonly exclusions?: ExclusionSettings;
  /** Where the gate fails closed. Absent: everywhere. */
  readonly zone?: Zone | undefined;
}

export const GATE_DOMAIN = 'gate.kubectl-chain.dev';
/** The webhook answers within 8 s. */
const TIMEOUT_SECONDS = 10;
/** Name of the record webhook among a cluster's webhooks; no webhook group may have it. */
export const RECORD_HOOK = 'record';
/** Name of its entry: at least three labels, and different from that of every webhook group. */
export const RECORD_ENTRY = 'record.kubectl-chain.dev';
/** The webhook answers within 1.5 s. */
const RECORD_TIMEOUT_SECONDS = 2;

/**
 * The ValidatingWebhookConfiguration, generated from the list of exclusions: one entry for each webhook group, and one record entry. Only
 * one group answers the record webhook. It decides nothing, so a dishonest node cannot let a change pass; and with two groups, each write of the control
 * plane would wait for the slower one. If the group leaves out a record, observers of other organisations see the change in the cluster.
 */
export function webhookConfiguration(options: WebhookConfigurationOptions): ValidatingWebhookConfiguration {
  const { name, hooks, record, zone, exclusions = {}, profile = 'standard' } = options;
  const { namespaces } = exclusions;
  const gate = {
    failurePolicy: options.failurePolicy ?? 'Fail',
    timeoutSeconds: options.timeoutSeconds ?? TIMEOUT_SECONDS,
    matchConditions: gateConditions(exclusions),
  };
  return {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingWebhookConfiguration',
    metadata: { name, labels: { 'app.kubernetes.io/name': 'kubectl-chain', ...options.labels } },
    webhooks: [
      ...hooks
        .map((hook) => entryFor(`${hook.name}.${GATE_DOMAIN}`, hook, gate, namespaces))
        .flatMap((entry) => (zone === undefined ? [entry] : zoneEntries(entry, zone))),
      ...(record === undefined ? [] : [recordEntry(record, profile, recordConditions(exclusions), namespaces)]),
    ],
  };
}

function recordEntry(
  record: HookEndpoint,
  profile: HookProfile,
  conditions: readonly MatchCondition[],
  namespaces: readonly string[] | undefined,
): ValidatingWebhook {
  const rule = {
    failurePolicy: profile === 'strict' ? 'Fail' : 'Ignore',
    timeoutSeconds: RECORD_TIMEOUT_SECONDS,
    matchConditions: conditions,
  };
  return entryFor(RECORD_ENTRY, record, rule, namespaces);
}

interface EntryRule {
  readonly failurePolicy: string;
  readonly timeoutSeconds: number;
  readonly matchConditions: readonly MatchCondition[];
}

function entryFor(
  name: string,
  hook: HookEndpoint,
  rule: EntryRule,
  namespaces?: readonly string[],
): ValidatingWebhook {
  return {
    name,
    admissionReviewVersions: ['v1'],
    clientConfig: clientConfig(hook),
    rules: [
      {
        apiGroups: ['*'],
        apiVersions: ['*'],
        operations: ['CREATE', 'UPDATE', 'DELETE', 'CONNECT'],
        resources: ['*/*'],
        // A namespace selector alone would also match cluster-scoped objects.
        scope: namespaces === undefined ? '*' : 'Namespaced',
      },
    ],
    ...(namespaces === undefined ? {} : { namespaceSelector: selectorOf(namespaces) }),
    failurePolicy: rule.failurePolicy,
    matchPolicy: 'Equivalent',
    sideEffects: 'NoneOnDryRun',
    timeoutSeconds: rule.timeoutSeconds,
    matchConditions: rule.matchConditions,
  };
}

/** By the label that the API server itself sets on each namespace. Sorted, so that the order of the input does not change the configuration. */
export function selectorOf(namespaces: readonly string[]): NonNullable<ValidatingWebhook['namespaceSelector']> {
  return { matchExpressions: [{ key: 'kubernetes.io/metadata.name', operator: 'In', values: namespaces.toSorted() }] };
}

export function clientConfig({ name, url, service, caBundle }: HookEndpoint): ValidatingWebhook['clientConfig'] {
  if (url !== undefined && service === undefined) return { url, caBundle };
  if (service !== undefined && url === undefined) return { service, caBundle };
  throw new ChainError('CHANGE_HOOK_ENDPOINT', { hook: name });
}
