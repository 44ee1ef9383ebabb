import { allOf } from '../../../../src/codec/english.ts';
import { clusterOperators } from '../../../../src/change/index.ts';
import { observersNeeded } from '../../../../src/execution/active-config.ts';
import { organisationsOf } from '../../../../src/governance/replicas.ts';
import { formerOperatorsKey } from '../../../../src/modules/committee/state-keys.ts';
import { expectedHooksKey } from '../../../../src/modules/findings/state-keys.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import { policiesInForce } from '../../../../src/review/chain/policies-in-force.ts';
import { companyStatuses } from '../../core/chain/replica-statuses.ts';
import { clusterOf, withReadSession, type Session } from '../../core/chain/session.ts';
import { documentOf, registeredClusters } from '../../../../src/review/chain/state-documents.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { listerOf } from '../../../../src/review/cluster/list-of.ts';
import { coveredNamespaces } from '../../../../src/review/coverage/holes.ts';
import { presentFacts } from '../../../../src/review/who-can/facts.ts';
import { describeFinding, findingLine, openFindings } from '../../../../src/review/ratification/findings.ts';
import { checkScreen } from './check-screen.ts';
import { controllerLayers } from './controller-layer.ts';
import { driverLayer } from './driver-layer.ts';
import { guardLayers } from './guard-layers.ts';
import { hookLayers } from './hook-layers.ts';
import { isBroken, type Layer, type LayerJson } from './layer.ts';
import { observerLayers } from './observer-layers.ts';
import { clusterReports, type ClusterReport } from './observer-reports.ts';
import { policyLayers } from './policy-layers.ts';
import { rbacLayers, whoCanLayers } from './rbac-layers.ts';
import { MutatorReports } from './mutator-reports.ts';
import { templateLayer } from './template-layer.ts';
import { zoneLayers } from './zone-layer.ts';
import type { ListOptions } from '../../core/output/options.ts';
import { isTable, printList, printOne, type View } from '../../core/output/print.ts';
import { paragraphs } from '../../core/output/table.ts';
import { exitCode } from '../../core/terminal/exit-code.ts';
import { printable } from '../../../../src/text/printable.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { organisations } from '../../../../src/review/chain/state-documents.ts';
import { votedReplicas } from '../../../../src/review/chain/replicas.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { hanging, labelled } from '../../../../src/text/prose.ts';
import { readChecklist, type CheckedItem } from '../production/checklist.ts';
import { itemJson, itemSentences, missingText, stateWords, type ItemJson } from '../production/item-text.ts';
import { SETTINGS_OF } from '../production/trial-results.ts';

const stateCell = ({ state, required }: LayerJson): string =>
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
    if (Object.hasOwn(SETTINGS_OF, wanted)) return checkItem(session, wanted, options);
    const layers = (await layersOf(session, options)).map((layer): LayerJson => ({ summary: layer.found, ...layer }));
    if (wanted !== '') return checkLayer(terminal, layers, wanted, options);
    const items = await checklistOf(session);
    const asksForTable = options.output !== undefined || options.headers === false || options.sortBy !== undefined;
    if (terminal.isStdoutTerminal && !asksForTable) terminal.stdout(checkScreen(layers, items, terminal.nowMs()));
    else await printLayers(terminal, options, layers, items);
    const hasFailed = layers.some(isBroken) || items?.some(({ failsCheck }) => failsCheck) === true;
    return hasFailed ? exitCode.refused : exitCode.ok;
  });
  return code ?? exitCode.refused;
}

async function checkLayer(
  terminal: Terminal,
  layers: readonly LayerJson[],
  wanted: string,
  options: ListOptions,
): Promise<number> {
  const layer = layers.find((one) => one.layer === wanted);
  const names = [...layers.map((one) => one.layer), ...Object.keys(SETTINGS_OF)];
  if (layer === undefined) throw usageError(`there is no layer "${wanted}": it must be one of ${names.join(', ')}`);
  if (isTable(options)) terminal.stdout(layerText(layer));
  else await printOne(terminal, options, view, layer);
  return layer.required && layer.state !== 'ok' ? exitCode.refused : exitCode.ok;
}

/** Returns 1 unless the item has been seen to work. */
async function checkItem(session: Session, wanted: string, options: ListOptions): Promise<number> {
  const { terminal } = session;
  const items = await checklistOf(session);
  const item = items?.find(({ name }) => name === wanted);
  if (item === undefined)
    throw usageError(
      items === undefined
        ? `you cannot read the node's settings, so ask an administrator to check the ${wanted}`
        : `"${wanted}" is checked only for the node of a single company that runs in this cluster`,
    );
  if (isTable(options)) {
    const found = itemSentences(item, terminal.nowMs());
    const remedies = item.remedy?.split('\n') ?? [];
    terminal.stdout(
      labelled([
        ['Item', item.name],
        ['State', stateWords(item)],
        ['Found', found],
        ['Next', ...remedies],
      ]),
    );
  } else await printOne(terminal, options, itemView, itemJson(item));
  return item.state === 'done' ? exitCode.ok : exitCode.refused;
}

async function printLayers(
  terminal: Terminal,
  options: ListOptions,
  layers: readonly LayerJson[],
  items: readonly CheckedItem[] | undefined,
): Promise<void> {
  const broken = layers.filter(isBroken).map(({ layer }) => layer);
  const beginning = [
    ...when(
      broken.length > 0,
      hanging('', `These required checks have failed: ${allOf(broken)}. See the warnings below.`),
    ),
    missingText(items ?? [], terminal.nowMs()),
  ].join('');
  if (isTable(options) && beginning !== '') terminal.stderr(`${beginning}\n`);
  await printList(terminal, options, view, layers, { production: items?.map(itemJson) ?? null });
  for (const one of layers) {
    const { layer, found, warnings = isBroken(one) ? [found] : [], notes = [] } = one;
    for (const warning of warnings) terminal.stderr(`warning: ${printable(`${layer}: ${warning}`)}\n`);
    if (isTable(options)) for (const note of notes) terminal.stderr(`note: ${printable(`${layer}: ${note}`)}\n`);
  }
  const unread = layers.filter(({ state, required }) => required && state === 'unknown').map(({ layer }) => layer);
  if (unread.length > 0)
    terminal.stderr(`note: you cannot inspect ${unread.join(', ')} yourself, so the result relies on the observers\n`);
}

/** Empty for several companies, each of which runs its node in its own way. */
async function checklistOf(session: Session): Promise<readonly CheckedItem[] | undefined> {
  const { terminal, options, reader } = session;
  const [sole, ...others] = await organisations(session);
  if (sole === undefined || others.length > 0) return [];
  const { chainNamespace: namespace = options.chainNamespace ?? 'chain' } = await clusterOf(session);
  const [kube, replicas] = [new KubeApi(terminal, options), await votedReplicas(reader)];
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

async function layersOf(session: Session, options: ListOptions): Promise<readonly Layer[]> {
  const record = await clusterOf(session);
  const [guardName, formerName] = [expectedHooksKey(record.name), formerOperatorsKey(record.name)];
  const { values } = await session.reader.state([guardName, formerName]);
  const guard = documentOf(values, guardName);
  const operators = clusterOperators(record.operators, documentOf(values, formerName)?.operators);
  const validators = organisationsOf((await session.reader.validatorSets()).at(-1)?.validators ?? []).length;
  const reports = await observersOf(session, record);
  const kube = new KubeApi(session.terminal, options);
  kube.readOnce();
  const list = listerOf(kube);
  const policies = await policiesInForce(session);
  const rules = { cluster: record, policies };
  const covered = coveredNamespaces(rules);
  const facts = await presentFacts(session, kube, rules, covered);
  const { scopes } = facts;
  return [
    ...(await hookLayers(list, record, { guard, operators, scopes }, validators)),
    ...zoneLayers(record, scopes),
    ...(await policyLayers(session, kube, record, policies)),
    ...observerLayers(record, guard, validators, reports),
    await driverLayer(list, record, policies),
    await templateLayer(list, new MutatorReports(reports, observersNeeded(validators, record))),
    ...controllerLayers(facts),
    ...whoCanLayers(facts, covered),
    ...rbacLayers(
      facts.rbac,
      record.name,
      policies,
      facts.people.bindings.map(({ user }) => user),
    ),
    ...(await guardLayers(kube, record)),
    await findings(session, record),
  ];
}

async function observersOf(session: Session, { name, observers }: ClusterRecord): Promise<readonly ClusterReport[]> {
  const reports = (await companyStatuses(session.reader)).flatMap(({ status }) => clusterReports(status));
  return reports.filter(({ cluster, org }) => cluster === name && (observers as readonly string[]).includes(org));
}

async function findings({ reader }: Session, { name }: ClusterRecord): Promise<Layer> {
  const open = await openFindings(reader, [name]);
  const layer = { layer: 'findings', required: true, notCovered: 'changes made to a resource before it was governed' };
  if (open.length === 0) return { ...layer, state: 'ok', found: 'none is open' };
  const namesCluster = (await registeredClusters(reader)).length > 1;
  const found = open.map((finding) => findingLine(describeFinding(finding), namesCluster)).join(' | ');
  return { ...layer, state: 'missing', summary: `${open.length} open`, found };
}
