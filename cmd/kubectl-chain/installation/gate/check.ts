import type { Item } from '../production/item.ts';
import { textAt } from '../../../../src/change/json.ts';
import { problemLine, warning } from '../../../../src/client/problems/problem.ts';
import { findingAdvice } from '../../../../src/client/sentences/findings.ts';
import { namingOf, type Naming } from '../../../../src/client/sentences/naming.ts';
import type { Finding } from '../../../../src/modules/findings/types.ts';
import { say } from '../../../../src/text/sentence.ts';
import { hanging, labelled } from '../../../../src/text/terminal.ts';
import { nodeStatuses } from '../../core/chain/committee-nodes.ts';
import { answer, tell } from '../../core/terminal/tell.ts';
import { allOf } from '../../../../src/codec/english.ts';
import { clusterOperators } from '../../../../src/change/index.ts';
import { observersNeeded } from '../../../../src/execution/active-config.ts';
import { organisationsOf } from '../../../../src/governance/replicas.ts';
import { formerOperatorsKey } from '../../../../src/modules/committee/state-keys.ts';
import { expectedHooksKey } from '../../../../src/modules/findings/state-keys.ts';
import { policiesInForce } from '../../../../src/review/chain/policies-in-force.ts';
import { everyStatus } from '../../core/chain/replica-statuses.ts';
import { clusterOf, withReadSession, type Session } from '../../core/chain/session.ts';
import { plannedBrakeProblems } from '../../emergency/brake-problems.ts';
import {
  documentOf,
  evaluateOnState,
  organisations,
  registeredClusters,
} from '../../../../src/review/chain/state-documents.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { JointLists } from '../../core/coverage/joint-lists.ts';
import { listerOf } from '../../../../src/review/cluster/list-of.ts';
import { coveredNamespaces } from '../../../../src/review/coverage/holes.ts';
import { presentFacts } from '../../../../src/review/who-can/facts.ts';
import { openFindings } from '../../../../src/review/ratification/findings.ts';
import { checkScreen } from './check-screen.ts';
import { controllerLayers } from './controller-layer.ts';
import { directoryLayers } from './people/directory-layer.ts';
import { pageLayers } from './people/page-layer.ts';
import { ownKeyIds } from '../../core/chain/own-keys.ts';
import { keyIdOf } from '../../../../src/crypto/index.ts';
import type { Organisation } from '../../../../src/types/chain.ts';
import { driverLayer } from './driver-layer.ts';
import { guardLayers } from './guard-layers.ts';
import { hookLayers } from './hook-layers.ts';
import { isBroken, layerJson, problemsOf, withProblems, type Layer, type LayerJson } from './layer.ts';
import { observerLayers, reportLayers } from './observer-layers.ts';
import { clusterReports } from './observer-reports.ts';
import { policyLayers } from './policy-layers.ts';
import { rbacLayers, whoCanLayers } from './rbac-layers.ts';
import { MutatorReports } from './mutator-reports.ts';
import { templateLayer } from './template-layer.ts';
import { zoneLayers } from './zone-layer.ts';
import type { ListOptions } from '../../core/output/options.ts';
import { isTable, printList, printOne, type View } from '../../core/output/print.ts';
import { paragraphs } from '../../core/output/table.ts';
import { exitCode } from '../../core/terminal/exit-code.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { votedReplicas } from '../../../../src/review/chain/replicas.ts';
import { readChecklist } from '../production/checklist.ts';
import { itemJson, itemSentences, missingLines, stateWords, type ItemJson } from '../production/item-text.ts';
import { SETTINGS_OF } from '../production/trial-results.ts';

const stateCell = ({ state, required }: Pick<Layer, 'state' | 'required'>): string =>
  state === 'missing' && !required ? 'missing (optional)' : state;

const view: View<LayerJson> = {
  kind: 'Layer',
  name: ({ layer }) => `layer/${layer}`,
  columns: [
    { header: 'LAYER', cell: ({ layer }) => layer },
    { header: 'STATE', cell: stateCell },
    { header: 'SUMMARY', cell: ({ summary }) => summary },
    { header: 'FOUND', cell: ({ found }) => found, isWide: true },
    { header: 'NOT COVERED', cell: ({ notCovered }) => notCovered, isWide: true },
  ],
};

const itemView: View<ItemJson> = {
  kind: 'ProductionItem',
  name: ({ item }) => `item/${item}`,
  columns: [
    { header: 'ITEM', cell: ({ item }) => item },
    { header: 'STATE', cell: ({ state }) => state },
    { header: 'SUMMARY', cell: ({ summary }) => summary },
  ],
};

/** Explains what protects this cluster, or one layer or item with all details. Returns 1 if a required layer is missing, or an item fails the check. */
export async function check(terminal: Terminal, words: readonly string[], options: ListOptions): Promise<number> {
  const wanted = words.join(' ').replace(/^(layer|item)\//, '');
  const code = await withReadSession(terminal, options, async (session) => {
    const kube = new JointLists(terminal, options);
    kube.readOnce();
    if (Object.hasOwn(SETTINGS_OF, wanted)) return checkItem(session, kube, wanted, options);
    if (wanted !== '') return checkLayer(terminal, await layersOf(session, kube), wanted, options);
    const [layers, items] = await Promise.all([layersOf(session, kube), checklistOf(session, kube)]);
    const asksForTable = options.output !== undefined || options.headers === false || options.sortBy !== undefined;
    if (terminal.isStdoutTerminal && !asksForTable) answer(terminal, ...checkScreen(layers, items, terminal.nowMs()));
    else await printLayers(terminal, options, layers, items);
    const hasFailed = layers.some(isBroken) || items?.some(({ failsCheck }) => failsCheck) === true;
    return hasFailed ? exitCode.refused : exitCode.ok;
  });
  return code ?? exitCode.refused;
}

async function checkLayer(
  terminal: Terminal,
  layers: readonly Layer[],
  wanted: string,
  options: ListOptions,
): Promise<number> {
  const layer = layers.find((one) => one.layer === wanted);
  const names = [...layers.map((one) => one.layer), ...Object.keys(SETTINGS_OF)];
  if (layer === undefined) throw usageError(`there is no layer "${wanted}": it must be one of ${names.join(', ')}`);
  if (isTable(options)) terminal.stdout(layerText(layerJson(layer)));
  else await printOne(terminal, options, view, layerJson(layer));
  return (layer.required || layer.failsIfNamed === true) && layer.state !== 'ok' ? exitCode.refused : exitCode.ok;
}

/** Returns 1 unless the item has been seen to work. */
async function checkItem(session: Session, kube: KubeApi, wanted: string, options: ListOptions): Promise<number> {
  const { terminal } = session;
  const items = await checklistOf(session, kube);
  const item = items?.find(({ name }) => name === wanted);
  if (item === undefined)
    throw usageError(
      items === undefined
        ? `you cannot read the node's settings, so ask an administrator to check the ${wanted}`
        : `"${wanted}" is checked only for the node of a single company that runs in this cluster`,
    );
  if (isTable(options)) {
    const found = itemSentences(item, terminal.nowMs());
    answer(
      terminal,
      ...labelled([
        ['Item', item.name],
        ['State', stateWords(item)],
        ['Found', found],
        ['Next', ...item.remedies],
      ]),
    );
  } else await printOne(terminal, options, itemView, itemJson(item));
  return item.state === 'done' || item.state === 'unconfirmed' ? exitCode.ok : exitCode.refused;
}

async function printLayers(
  terminal: Terminal,
  options: ListOptions,
  layers: readonly Layer[],
  items: readonly Item[] | undefined,
): Promise<void> {
  const broken = layers.filter(isBroken).map(({ layer }) => layer);
  const failed = `These required checks have failed: ${allOf(broken)}. See the warnings below.`;
  const beginning = [...(broken.length > 0 ? hanging('', failed) : []), ...missingLines(items ?? [], terminal.nowMs())];
  if (isTable(options) && beginning.length > 0) tell(terminal, ...beginning, '');
  await printList(terminal, options, view, layers.map(layerJson), { production: items?.map(itemJson) ?? null });
  for (const one of layers) {
    const { layer, notes = [] } = one;
    tell(terminal, ...problemsOf(one).map((problem) => say`warning: ${layer}: ${problemLine(problem)}`));
    if (isTable(options)) tell(terminal, ...notes.map((text) => say`note: ${layer}: ${text}`));
  }
  const unread = layers.filter(({ state, required }) => required && state === 'unknown').map(({ layer }) => layer);
  if (unread.length > 0)
    terminal.stderr(`note: you cannot inspect ${unread.join(', ')} yourself, so the result relies on the observers\n`);
}

/** Empty for several companies, each of which runs its node in its own way. */
async function checklistOf(session: Session, kube: KubeApi): Promise<readonly Item[] | undefined> {
  const { terminal, options, reader } = session;
  const [sole, ...others] = await organisations(session);
  if (sole === undefined || others.length > 0) return [];
  const { chainNamespace: namespace = options.chainNamespace ?? 'chain' } = await clusterOf(session);
  const replicas = await votedReplicas(reader);
  return readChecklist(sole.name, { kube, session, nowMs: terminal.nowMs(), namespace, replicas });
}

function layerText(layer: LayerJson): string {
  return paragraphs([
    ['Layer', layer.layer],
    ['State', stateCell(layer)],
    ['Found', layer.found],
    ['Not covered', layer.notCovered],
  ]);
}

async function layersOf(session: Session, kube: KubeApi): Promise<readonly Layer[]> {
  const record = await clusterOf(session);
  const [guardName, formerName] = [expectedHooksKey(record.name), formerOperatorsKey(record.name)];
  const { values } = await session.reader.state([guardName, formerName]);
  const guard = documentOf(values, guardName);
  const operators = clusterOperators(record.operators, documentOf(values, formerName)?.operators);
  const validators = organisationsOf((await session.reader.validatorSets()).at(-1)?.validators ?? []).length;
  const answers = await nodeStatuses(session);
  const reports = answers
    .flatMap(({ status }) => clusterReports(status))
    .filter(({ cluster, org }) => cluster === record.name && (record.observers as readonly string[]).includes(org));
  const naming = namingOf(0, (await registeredClusters(session.reader)).length);
  const list = listerOf(kube);
  const policies = await policiesInForce(session);
  const rules = { cluster: record, policies };
  const covered = coveredNamespaces(rules);
  const facts = await presentFacts(session, kube, rules, covered);
  const { scopes, pages = [] } = facts;
  const orgs = await organisations(session);
  const company = { chain: session.chain.genesisHash, orgs, own: await ownAmong(session, orgs), policies, pages };
  const [hooks, ofPolicies, brakes, ofPages, drivers, templates, guards, findings] = await Promise.all([
    hookLayers(list, record, { guard, operators, scopes }, validators),
    policyLayers(session, kube, rules),
    brakeLayers(session),
    pageLayers(company, session.terminal.env),
    driverLayer(list, record, policies),
    templateLayer(list, new MutatorReports(reports, observersNeeded(validators, record))),
    guardLayers(kube, record),
    openFindings(session.reader, [record.name]),
  ]);
  const layers = [
    ...hooks,
    ...zoneLayers(record, scopes),
    ...ofPolicies,
    ...brakes,
    ...directoryLayers(orgs, session.terminal.nowMs()),
    ...ofPages,
    ...observerLayers(record, guard, validators, reports),
    drivers,
    templates,
    ...controllerLayers(facts),
    ...whoCanLayers(facts, covered),
    ...rbacLayers(
      facts.rbac,
      record.name,
      policies,
      facts.people.bindings.map(({ user }) => user),
    ),
    ...guards,
    findingsLayer(findings, naming),
  ];
  const statuses = everyStatus(answers).filter((status) => textAt(status, 'cluster', 'name') === record.name);
  return [...layers, ...reportLayers(layers, record.name, statuses, reports, naming)];
}

/** The only organisation, or those of which the user has a key. */
async function ownAmong({ terminal }: Session, orgs: readonly Organisation[]): Promise<readonly Organisation[]> {
  if (orgs.length === 1) return orgs;
  const keys = await ownKeyIds(terminal);
  return orgs.filter(({ members }) => members.some(({ key }) => keys.has(keyIdOf(key))));
}

/** The layer is absent unless a planned brake needs somebody. */
async function brakeLayers({ reader, terminal }: Session): Promise<readonly Layer[]> {
  const problems = await evaluateOnState(reader, (docs) => plannedBrakeProblems(docs, terminal.nowMs()));
  const layer = { layer: 'brakes', required: false, notCovered: 'changes that need no votes' };
  return problems.length === 0
    ? []
    : [{ ...layer, ...withProblems(problems), summary: 'a planned brake needs attention' }];
}

function findingsLayer(open: readonly Finding[], naming: Naming): Layer {
  const layer = { layer: 'findings', required: true, notCovered: 'changes made to a resource before it was governed' };
  if (open.length === 0) return { ...layer, state: 'ok', found: 'none is open' };
  const problems = open.map((finding) => warning('finding', findingAdvice(finding, naming)));
  return { ...layer, ...withProblems(problems), summary: `${open.length} open` };
}
