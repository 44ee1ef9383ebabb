/** With `failClosed: governed`, each webhook has two entries, which differ from the single one of `all` only by what this file adds. */
import { TICKET_REQUEST } from '../../codec/ticket-request.ts';
import { GUARDED_SECRET_TYPES, HELM_RECORD_PREFIX, NO_REPAIRS, REPAIRS } from '../../governance/emergency.ts';
import { EVICT, EVICT_OTHER, RULE_FIELDS, ruleOf, UPDATE_INTENT, withVariants } from '../../governance/zone-rules.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import type { Zone, ZoneRule } from '../../types/zone.ts';
import { at, isList, isObject, jsonEqual, textAt } from '../json.ts';
import { STATUS_REPORT_CEL } from '../status-report.ts';

/** Which of a webhook's entries the API server calls. With `failClosed: all` there is only the closed one. */
export type ZoneName = 'closed' | 'open';

/** Appended to the path of a webhook. A node must know that a refusal would not hold before it admits anything without a quorum. */
export const OPEN_PATH_SUFFIX = '/open';
/** Every write of the open zone waits this long for a node whose packets vanish. */
export const OPEN_TIMEOUT_SECONDS = 3;

/** Name of the ConfigMap whose dry run only this entry refuses. */
export function canaryName(hook: string, zone: ZoneName = 'closed'): string {
  return zone === 'closed' ? `kubectl-chain-canary-${hook}` : `kubectl-chain-open-canary-${hook}`;
}

/** From the name of the webhook's closed entry. */
export const openEntryName = (closed: string): string => closed.replace('.', '.open.');

/** The fields of a rule, in their order. The steps of a deletecollection have their name only in the object. */
const requestKey = (operation: string): string =>
  [
    `[${operation}, ' ', request.resource.group, '/', request.resource.resource, '/', request.?subResource.orValue(''), ' ',`,
    `request.?namespace.orValue(''), ' ', has(request.name) ? request.name : oldObject == null ? '' : string(oldObject.metadata.name)].join()`,
    `.replace('CREATE /pods/eviction ', '${EVICT} /pods/eviction ')`,
  ].join(' ');
/**
 * A canary reaches its own entry, whatever the policies say about its namespace. The request for a ticket reaches the closed one, because
 * every webhook must answer it. Only dry runs, which change nothing.
 */
const isDryRunOf = (...prefixes: readonly string[]): string =>
  `request.dryRun && k.matches('^CREATE /configmaps/ [^ ]+ (${prefixes.join('|')})')`;

const IS_EVICTION = `request.?subResource.orValue('') == 'eviction' && request.resource.group == ''`;
/** kubectl and Karpenter patch a Node, Cluster Autoscaler updates it. CEL's cost limit allows two checks in one expression. */
const MAY_CORDON = ['patch', 'update']
  .map((verb) => `authorizer.group('').resource('nodes').check('${verb}').allowed()`)
  .join(' || ');
const OPERATION_VARIANT = [
  `request.operation == 'UPDATE' && !(${STATUS_REPORT_CEL}) ? '${UPDATE_INTENT}'`,
  `${IS_EVICTION} && !(${MAY_CORDON}) ? '${EVICT_OTHER}'`,
  'request.operation',
].join(' : ');

/** `isGuardedSecret`. Helm finds its records by their label, whatever their name and type. */
const IS_GUARDED_SECRET = [
  `request.resource.group == '' && request.resource.resource in ['secrets', 'configmaps'] &&`,
  `[object, oldObject].exists(o, o != null && (o.?type.orValue('') in ${JSON.stringify(GUARDED_SECRET_TYPES)} ||`,
  `o.metadata.?name.orValue('').startsWith('${HELM_RECORD_PREFIX}') || o.metadata.?labels.?owner.orValue('') == 'helm'))`,
].join(' ');

function zoneExpression({ always, governed, recovery, recoveryUsers = [], guardsSecrets }: Zone): string {
  // A zone without variants keeps the text that earlier releases install and recognise.
  const hasVariants = [...always, ...governed].some(
    ({ operations }) => operations.includes(UPDATE_INTENT) || operations.includes(EVICT_OTHER),
  );
  const operation = hasVariants ? OPERATION_VARIANT : 'request.operation';
  const matches = (rules: readonly ZoneRule[]): string =>
    `k.matches(r'(?s)^(?:${(hasVariants ? rules.map(withVariants) : rules).map(ruleRegex).join('|')})$')`;
  const repairs = `k.matches(r'^${ruleRegex(REPAIRS)}') && !k.matches(r'^${ruleRegex(NO_REPAIRS)}')`;
  const guard = guardsSecrets ? ` && !(${IS_GUARDED_SECRET})` : '';
  return [
    `[${requestKey(operation)}].exists(k,`,
    `${isDryRunOf(canaryName(''), TICKET_REQUEST)} || !(${isDryRunOf(canaryName('', 'open'))}) && (`,
    `${matches(always)} ||`,
    `${matches(governed)} &&`,
    ...(recoveryUsers.length === 0 ? [] : [`!(${isByOneOf(recoveryUsers)} && ${repairs}${guard}) &&`]),
    `!${matches(recovery)}))`,
  ].join('\n');
}

/** Without a single quote, so that no name can look like one of the regular expressions that `zoneIn` reads. */
const isByOneOf = (users: readonly string[]): string =>
  `request.userInfo.username in ${JSON.stringify(users).replaceAll("'", '\\u0027')}`;

function usersIn(expression: string): Pick<Zone, 'recoveryUsers' | 'guardsSecrets'> {
  const list = /^!\(request\.userInfo\.username in (\[(?:"(?:[^"\\\p{Cc}]|\\["\\]|\\u0027)+",?)+(?<!,)\]) /mu.exec(
    expression,
  )?.[1];
  const names = list?.match(/"(?:[^"\\]|\\.)+"/gsu);
  if (!names) return {};
  const recoveryUsers = names.map((name) => JSON.parse(name) as string);
  return { recoveryUsers, ...(expression.includes(IS_GUARDED_SECRET) && { guardsSecrets: true }) };
}

/** Only a name can contain white space. */
function ruleRegex(rule: ZoneRule): string {
  const fieldRegex = (field: keyof ZoneRule): string =>
    rule[field]
      .join('|')
      .replaceAll('.', '\\.')
      .replaceAll('*', field === 'names' ? '.*' : '\\S*');
  return RULE_FIELDS.map((field) => `(?:${fieldRegex(field)})`).join(' ');
}

/** The inverse of `zoneExpression`; undefined for any text that it does not write. */
function zoneIn(expression: string): Zone | undefined {
  const [always, governed, recovery] = [...expression.matchAll(/r'\(\?s\)\^\(\?:([^']*)\)\$'/g)].map(([, regex = '']) =>
    [...regex.matchAll(/\(\?:([^()]*)\) \(\?:([^()]*)\) \(\?:([^()]*)\) \(\?:([^()]*)\)/g)].map(([, ...fields]) =>
      withoutVariants(ruleOf((field) => globsIn(fields[RULE_FIELDS.indexOf(field)] ?? ''))),
    ),
  );
  const zone = always && governed && recovery && { governed, recovery, always, ...usersIn(expression) };
  return zone !== undefined && zoneExpression(zone) === expression ? zone : undefined;
}

const withoutVariants = (rule: ZoneRule): ZoneRule => ({
  ...rule,
  operations: rule.operations.map((operation) => operation.replace(/^(UPDATE|EVICT)\*$/, '$1')),
});

/** Drops every character that a regular expression would interpret, so that the comparison in `zoneIn` fails. */
function globsIn(regex: string): readonly string[] {
  return regex.split('|').map((one) => one.replace(/(?:\\S|\.)\*/g, '*').replace(/[^\w.:/*-]/g, ''));
}

/** The closed and the open entry that replace a webhook's single one. Their first conditions are complementary. */
export function zoneEntries<Entry extends JsonObject>(entry: Entry, zone: Zone): readonly [closed: Entry, open: Entry] {
  const expression = zoneExpression(zone);
  return [
    { ...entry, matchConditions: [{ name: 'closed-zone', expression }, ...conditionsOf(entry)] },
    {
      ...entry,
      name: openEntryName(textAt(entry, 'name')),
      clientConfig: openClient(entry['clientConfig'] ?? null),
      failurePolicy: 'Ignore',
      timeoutSeconds: OPEN_TIMEOUT_SECONDS,
      matchConditions: [{ name: 'open-zone', expression: `!${expression}` }, ...conditionsOf(entry)],
    },
  ];
}

/** The inverse of `zoneEntries`, from the closed entry. Any other entry is returned unchanged, without a zone. */
export function withoutZone(closed: JsonObject): { readonly entry: JsonObject; readonly zone?: Zone } {
  const [first, ...matchConditions] = conditionsOf(closed);
  const expression = textAt(first, 'expression');
  const zone = jsonEqual(first, { name: 'closed-zone', expression }) ? zoneIn(expression) : undefined;
  return zone === undefined ? { entry: closed } : { entry: { ...closed, matchConditions }, zone };
}

function openClient(client: Json): Json {
  if (!isObject(client)) return client;
  const open = (path: string): string => path.replace(/\/$/, '') + OPEN_PATH_SUFFIX;
  const service = at(client, 'service');
  if (isObject(service)) return { ...client, service: { ...service, path: open(textAt(service, 'path')) } };
  return { ...client, url: open(textAt(client, 'url')) };
}

function conditionsOf(entry: JsonObject): readonly Json[] {
  const conditions = entry['matchConditions'];
  return isList(conditions) ? conditions : [];
}
