import { ChainError } from '../../errors/chain-error.ts';
import type { OperatorWrites } from '../../types/chain.ts';
import { CLOUD_USERS } from '../exclusions/cloud-controllers.ts';
import { usersOf, type Actor, type Exclusion } from '../exclusions/exclusion.ts';
import { EDITIONS, EXCLUSIONS, exclusionsFor, type ExclusionSettings } from '../exclusions/exclusion-list.ts';
import { operatorExclusion } from '../exclusions/operator-writes.ts';
import type { ValidatingWebhook, ValidatingWebhookConfiguration } from '../../types/kubernetes.ts';
import type { Zone } from '../../types/zone.ts';
import { zoneEntries } from './zone-entries.ts';

export interface HookEndpoint {
  /** Name of the hook group in the cluster record. */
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

/** `standard`: if a hook does not answer, changes by people stop, but the control plane continues. `strict`: then all writes stop. */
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

/** admissionregistration.k8s.io/v1: the API server refuses a configuration with more. */
export const MATCH_CONDITIONS_MAX = 64;
/** github.com/google/cel-go, parser/parser.go: the API server refuses a longer expression. */
export const EXPRESSION_MAX = 100_000;
export const GATE_DOMAIN = 'gate.kubectl-chain.dev';
/** The webhook answers within 8 s. */
const TIMEOUT_SECONDS = 10;
/** Name of the record hook among a cluster's hooks; no hook group may have it. */
export const RECORD_HOOK = 'record';
/** Name of its entry: at least three labels, and different from that of every hook group. */
export const RECORD_ENTRY = 'record.kubectl-chain.dev';
/** The webhook answers within 1.5 s. */
const RECORD_TIMEOUT_SECONDS = 2;
const USER = 'request.userInfo.username';
/**
 * The API server checks the types of each condition when it starts and when the configuration changes, in a time that grows with the square of the
 * condition's length. So the record hook has several short conditions since this edition.
 */
const SPLIT_SINCE = 3;
const ACTORS_IN_PART = 5;

/**
 * The ValidatingWebhookConfiguration, generated from the list of exclusions: one entry for each hook group, and one record entry. Only
 * one group answers the record hook. It decides nothing, so a dishonest node cannot let a change pass; and with two groups, each write of the control
 * plane would wait for the slower one. If the group leaves out a record, observers of other organisations see the change in the cluster.
 */
export function webhookConfiguration(options: WebhookConfigurationOptions): ValidatingWebhookConfiguration {
  const { name, hooks, record, zone, profile = 'standard' } = options;
  const { operators = [], namespaces, ...settings } = options.exclusions ?? {};
  const list = exclusionsFor(settings);
  const gate = {
    failurePolicy: options.failurePolicy ?? 'Fail',
    timeoutSeconds: options.timeoutSeconds ?? TIMEOUT_SECONDS,
    matchConditions: [...matchConditions(list), ...(operators.length === 0 ? [] : [operatorCondition(operators)])],
  };
  return {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingWebhookConfiguration',
    metadata: { name, labels: { 'app.kubernetes.io/name': 'kubectl-chain', ...options.labels } },
    webhooks: [
      ...hooks
        .map((hook) => entryFor(`${hook.name}.${GATE_DOMAIN}`, hook, gate, namespaces))
        .flatMap((entry) => (zone === undefined ? [entry] : zoneEntries(entry, zone))),
      ...(record === undefined
        ? []
        : [recordEntry(record, profile, recordConditions(list, operators, settings.edition), namespaces)]),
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

export interface MatchCondition {
  readonly name: string;
  readonly expression: string;
}

/** Conditions of the gate: one CEL condition for each actor; the hook is called if all are true. */
export function matchConditions(exclusions: readonly Exclusion[]): readonly MatchCondition[] {
  const byActor = groupedByActor(exclusions);
  if (byActor.size > MATCH_CONDITIONS_MAX) {
    throw new ChainError('CHANGE_LIMIT', {
      what: 'the number of actors that leave the gate',
      max: MATCH_CONDITIONS_MAX,
    });
  }
  return [...byActor].map(([name, entries]) => ({ name, expression: `!${anyEntry(entries)}` }));
}

/** Conditions of the record hook: writes that an entry of class `record` covers, without those of class `none`. */
export function recordConditions(
  exclusions: readonly Exclusion[],
  operators: readonly OperatorWrites[] = [],
  edition: number = EDITIONS[0],
): readonly MatchCondition[] {
  const recorded = [...groupedByActor(exclusions.filter((exclusion) => exclusion.class === 'record')).values()];
  const parted = edition < SPLIT_SINCE ? [] : recorded.filter(hasOwnName);
  const others = recorded.filter((entries) => !parted.includes(entries)).map(anyEntry);
  const expressions = parted.length === 0 ? others : [oneOf(USER, namesOf(parted)), ...others];
  return [
    ...partsOf(parted),
    ...matchConditions(exclusions.filter((exclusion) => exclusion.class === 'none')),
    { name: 'written-by-the-control-plane', expression: expressions.join(' ||\n') + orOperators(operators) },
  ];
}

/**
 * True for a built-in actor whose writes no other entry covers: no cloud controller, and no operator has its name. A committee may have exempted an
 * actor of a later edition as an operator before.
 */
function hasOwnName([entry]: readonly Exclusion[]): boolean {
  if (entry === undefined || !('user' in entry.actor) || entry.since !== undefined) return false;
  return EXCLUSIONS.includes(entry) && !CLOUD_USERS.has(entry.actor.user);
}

/** Each condition is true for a write by any other actor. */
function partsOf(byActor: readonly (readonly Exclusion[])[]): readonly MatchCondition[] {
  const parts = Array.from({ length: Math.ceil(byActor.length / ACTORS_IN_PART) }, (_, i) =>
    byActor.slice(i * ACTORS_IN_PART, (i + 1) * ACTORS_IN_PART),
  );
  return parts.map((part, i) => ({
    name: `written-by-controllers-${i + 1}`,
    expression: [`!(${oneOf(USER, namesOf(part))})`, ...part.map(anyEntry)].join(' ||\n'),
  }));
}

function namesOf(byActor: readonly (readonly Exclusion[])[]): readonly string[] {
  return byActor.flatMap(([entry]) => (entry === undefined ? [] : usersOf(entry.actor)));
}

/** One condition for all operators, because the API server accepts only 64 and the control plane uses most of them. */
export function operatorCondition(operators: readonly OperatorWrites[]): MatchCondition {
  return { name: 'left-to-operators', expression: `!(\n${operatorExpressions(operators).join(' ||\n')}\n)` };
}

/** The same for the end of the record hook's condition. */
export function orOperators(operators: readonly OperatorWrites[]): string {
  return operatorExpressions(operators)
    .map((expression) => ` ||\n${expression}`)
    .join('');
}

/** Sorted, so that the order of the votes does not change the configuration. */
export function operatorExpressions(operators: readonly OperatorWrites[]): readonly string[] {
  return [...new Set(operators.map((writes) => anyEntry([operatorExclusion(writes)])))].sort();
}

function groupedByActor(exclusions: readonly Exclusion[]): ReadonlyMap<string, readonly Exclusion[]> {
  const byActor = new Map<string, Exclusion[]>();
  for (const exclusion of exclusions) {
    const name = conditionName(exclusion.actor);
    byActor.set(name, [...(byActor.get(name) ?? []), exclusion]);
  }
  return byActor;
}

/** True if some entry covers the review. All entries have the same actor, which is checked first. */
function anyEntry(entries: readonly Exclusion[]): string {
  const actor = entries[0] === undefined ? undefined : actorExpression(entries[0].actor);
  const triples = entries.map((entry) => `  ${tripleExpression(entry)}`).join(' ||\n');
  return actor === undefined ? `(\n${triples}\n)` : `(${actor} && (\n${triples}\n))`;
}

function conditionName(actor: Actor): string {
  if ('anyone' in actor) return 'exclude-for-anyone';
  const text = 'user' in actor ? actor.user : 'users' in actor ? actor.name : actor.group;
  return `exclude-${text.replace('system:serviceaccount:', '').replace(/[^A-Za-z0-9]+/g, '-')}`
    .slice(0, 63)
    .replace(/-+$/, '');
}

function actorExpression(actor: Actor): string | undefined {
  if ('anyone' in actor) return undefined;
  if (!('userPrefix' in actor)) return oneOf(USER, usersOf(actor));
  return `request.userInfo.username.startsWith(${literal(actor.userPrefix)}) && has(request.userInfo.groups) && ${literal(actor.group)} in request.userInfo.groups`;
}

/** request.subResource, request.name and request.namespace are absent, not empty, if there is no value. */
function tripleExpression(exclusion: Exclusion): string {
  const { names = [], namePrefixes = [], namespaces, unnamed, where } = exclusion;
  const parts = [oneOf('request.operation', exclusion.operations)];
  if (exclusion.group !== '*') parts.push(`request.resource.group == ${literal(exclusion.group)}`);
  parts.push(resourcesExpression(exclusion.resources));
  const named = [
    ...(names.length > 0 ? [oneOf('request.name', names)] : []),
    ...namePrefixes.map((prefix) => `request.name.startsWith(${literal(prefix)})`),
  ];
  if (named.length > 0) parts.push('has(request.name)', `(${named.join(' || ')})`);
  if (namespaces !== undefined) parts.push('has(request.namespace)', oneOf('request.namespace', namespaces));
  if (unnamed) {
    parts.push('(!has(request.name) || request.name == "")', 'has(request.namespace)', `request.namespace != ""`);
    parts.push(`request.resource.resource != 'namespaces'`);
  }
  if (where !== undefined) parts.push(where.cel);
  return `(${parts.join(' && ')})`;
}

function resourcesExpression(resources: readonly string[]): string {
  const alternatives = resources.map((pattern) => {
    const slash = pattern.indexOf('/');
    const resource = slash < 0 ? pattern : pattern.slice(0, slash);
    const parts = resource === '*' ? [] : [`request.resource.resource == ${literal(resource)}`];
    if (slash < 0) parts.push('!has(request.subResource)');
    else parts.push('has(request.subResource)', `request.subResource == ${literal(pattern.slice(slash + 1))}`);
    return `(${parts.join(' && ')})`;
  });
  return alternatives.length === 1 ? (alternatives[0] ?? '') : `(${alternatives.join(' || ')})`;
}

function oneOf(subject: string, values: readonly string[]): string {
  if (values.length === 1) return `${subject} == ${literal(values[0] ?? '')}`;
  return `${subject} in [${values.map(literal).join(', ')}]`;
}

/** Names come from the list or from settings. A name that could end the text is refused, not escaped. */
function literal(text: string): string {
  if (!/^[A-Za-z0-9:._@/+-]*$/.test(text)) {
    throw new ChainError('CHANGE_EXCLUSION_NAME', { name: text });
  }
  return `'${text}'`;
}

export function clientConfig({ name, url, service, caBundle }: HookEndpoint): ValidatingWebhook['clientConfig'] {
  if (url !== undefined && service === undefined) return { url, caBundle };
  if (service !== undefined && url === undefined) return { service, caBundle };
  throw new ChainError('CHANGE_HOOK_ENDPOINT', { hook: name });
}
