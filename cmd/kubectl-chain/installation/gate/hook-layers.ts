import { fault, toInstall } from '../../../../src/client/problems/problem.ts';
import { plainText, say } from '../../../../src/text/sentence.ts';
import { secretShown } from './reported-problems.ts';
import { counted } from '../../../../src/codec/english.ts';
import {
  announcedClient,
  confirmedEntries,
  hookEntryName,
  hookEntryProblems,
  installedHook,
  isAsVoted,
  isHookEntry,
  pathOf,
  RECORD_HOOK,
  type ClusterOperators,
} from '../../../../src/change/index.ts';
import { textAt } from '../../../../src/change/json.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { faultyMax } from '../../../../src/math/quorum.ts';
import { HOOKS_MAX } from '../../../../src/schema/limits.ts';
import type { ExpectedHooks } from '../../../../src/modules/findings/types.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { GateScopes } from '../../../../src/types/zone.ts';
import { describeWrites } from '../../../../src/review/configuration/clusters/operator-exemptions.ts';
import type { List } from '../../../../src/review/cluster/list-of.ts';
import { CONFIGURATIONS, entriesOf } from '../../../../src/review/cluster/configurations.ts';
import { AWAITS_OBSERVERS, withProblems, type Layer } from './layer.ts';

/** Shorter parts of a path can be guessed. */
const secretLength = 32;

/** What the chain says about the gate. */
interface Expectation {
  readonly guard: ExpectedHooks | undefined;
  readonly operators: ClusterOperators;
  readonly scopes: GateScopes;
}

/** The webhooks that call the chain before a change, and their exceptions. */
export async function hookLayers(
  list: List,
  record: ClusterRecord,
  expectation: Expectation,
  validators: number,
): Promise<readonly Layer[]> {
  const configurations = (await list(CONFIGURATIONS))?.map(entriesOf);
  const names = [...record.hooks.map(({ name }) => name), RECORD_HOOK];
  const installed = (configurations ?? [])
    .flat()
    .filter((entry) => names.map(hookEntryName).includes(textAt(entry, 'name')));
  return [
    ...scope(record),
    ...names.map((name) => hookLayer(name, configurations, expectation)),
    operatorsLayer(expectation.operators, installed),
    configurations === undefined ? UNREAD_CALLER : caller(record.name, installed),
    witnesses(record, validators),
  ];
}

/** Shown so that nobody believes that the whole cluster is protected. */
function scope({ namespaces }: ClusterRecord): readonly Layer[] {
  if (namespaces === undefined) return [];
  return [
    {
      layer: 'scope',
      state: 'ok',
      required: false,
      summary: `${counted(namespaces.length, 'namespace')}, not the whole cluster`,
      found: `the gate covers only the namespaces ${namespaces.join(', ')}`,
      notCovered: 'everything else in the cluster, and the deletion of these namespaces',
    },
  ];
}

function hookLayer(
  name: string,
  configurations: readonly (readonly JsonObject[])[] | undefined,
  { guard, operators, scopes }: Expectation,
): Layer {
  const removable =
    'anybody who may write webhook configurations can remove it, but the nodes report that within seconds';
  const layer = {
    layer: name === RECORD_HOOK ? 'record hook' : `webhook ${name}`,
    required: true,
    next: toInstall(),
    notCovered:
      name === RECORD_HOOK
        ? `${removable}; writes that it cannot record still pass (except with the profile strict), and appear in the API server's audit log`
        : removable,
  };
  if (configurations === undefined)
    return { ...layer, state: 'unknown', found: 'webhook configurations cannot be read' };
  const known = guard?.hooks.find((hook) => hook.name === name);
  const isExpected = (candidate: JsonObject): boolean =>
    known !== undefined && isHookEntry(candidate, name, known.hash, nativeBackend.sha256);
  const own = configurations.flatMap((entries) => installedHook(entries, name, scopes, operators.known) ?? []);
  const { entry, flaw } = own.find((hook) => isExpected(hook.entry)) ?? own[0] ?? {};
  if (entry === undefined) return { ...layer, state: 'missing', found: 'it is not installed' };
  if (known === undefined)
    return {
      ...layer,
      ...AWAITS_OBSERVERS,
      state: 'missing',
      found: 'installed, but too few observers have reported it to the chain yet',
    };
  const problems = hookEntryProblems(entry, name, { namespaces: scopes.first.namespaces });
  const client = announcedClient(entry['clientConfig'] ?? null, known.announced, nativeBackend.sha256);
  if (client !== undefined && problems.length === 0)
    return { ...layer, state: 'ok', found: 'installed, as the committee announced it' };
  if (isExpected(entry)) return { ...layer, state: 'ok', found: 'installed, as the chain expects it' };
  const fields = flaw ?? problems.filter((field) => field !== 'matchConditions').join(', ');
  const summary = 'not the expected entry';
  return { ...layer, state: 'missing', summary, found: `${summary}: ${fields || 'clientConfig or matchConditions'}` };
}

const UNREAD_CALLER: Layer = {
  layer: 'caller',
  state: 'unknown',
  required: false,
  found: 'webhook configurations cannot be read',
  notCovered: 'somebody who has the credentials of the API server can call the webhooks too',
};

/** How the nodes recognise the API server. */
function caller(cluster: string, entries: readonly JsonObject[]): Layer {
  const urls = entries.filter((entry) => textAt(entry, 'name') !== hookEntryName(RECORD_HOOK)).map(pathOf);
  const isSecret = urls.length > 0 && urls.every((url) => url.split('/').some((part) => part.length >= secretLength));
  const layer = { layer: 'caller', required: false };
  const readers = 'anybody who may read the webhook configuration knows the path';
  if (entries.some((entry) => confirmedEntries(entry).length > 1))
    return {
      ...layer,
      state: 'ok',
      summary: 'a secret path, which errors show',
      found:
        'the API server calls the webhooks at a secret path, but reveals that path in its error messages while no node answers',
      notCovered: `${readers}, and so does anybody who has seen such an error`,
      problems: [secretShown(cluster)],
    };
  if (isSecret)
    return {
      ...layer,
      state: 'ok',
      summary: 'a secret path, which no error shows',
      found: "the API server calls the webhooks at a secret path, which the gate's error messages do not reveal",
      notCovered: `${readers}, and so does whoever may read the API server's log; the errors of a static guard show it too`,
    };
  return {
    ...layer,
    state: 'unknown',
    summary: 'no secret path',
    found:
      "no secret path: the nodes accept only the API server's client certificate instead, and this command cannot check that the API server has one",
    notCovered: "somebody with the API server's client key can call the webhooks too",
  };
}

/** With fewer, the dishonest nodes that the committee tolerates could admit a change. */
export const hooksNeeded = (validators: number): number => Math.min(faultyMax(validators) + 1, HOOKS_MAX);

function witnesses({ hooks }: ClusterRecord, validators: number): Layer {
  const needed = hooksNeeded(validators);
  const isEnough = hooks.length >= needed;
  const summary = `${hooks.length} of ${needed} webhooks`;
  return {
    layer: 'witnesses',
    state: isEnough ? 'ok' : 'missing',
    required: false,
    summary,
    found: `${summary}, answered by ${hooks.map(({ name, orgs }) => `${name}: ${orgs.join(',')}`).join('; ')}`,
    notCovered: isEnough
      ? `more than ${needed - 1} dishonest organisations`
      : 'one dishonest node can admit any change; observers report the change once it is stored',
  };
}

/** Writes that do not wait for the chain, by vote, and whether the installed webhooks have these exemptions. */
function operatorsLayer(operators: ClusterOperators, entries: readonly JsonObject[]): Layer {
  const isInstalled = entries.every((entry) => isAsVoted(entry, operators));
  const { voted } = operators;
  const listed = voted.map((writes) => `${writes.user} (${describeWrites(writes)}: ${writes.reason})`).join('; ');
  const count = voted.length === 0 ? 'none' : `${voted.length} listed, recorded without a decision`;
  const found =
    voted.length === 0
      ? 'none: the writes of network drivers, storage drivers and cloud controllers wait for the chain, and so do new pods'
      : `these writes are recorded, but never wait for a decision: ${listed}`;
  const outdated = say`not installed as voted, ${toInstall('run')}`;
  return {
    layer: 'operators',
    required: !isInstalled,
    summary: isInstalled ? count : plainText(outdated),
    ...(isInstalled ? { state: 'ok', found } : withProblems([fault('gate-outdated', say`${outdated}; ${found}`)])),
    notCovered:
      'somebody who may impersonate an operator, or run pods as it, can make the same writes; the audit log shows impersonation',
  };
}
