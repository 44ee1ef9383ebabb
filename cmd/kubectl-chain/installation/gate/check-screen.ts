/** `check` for a person: what needs action, then the checklist for production, and the rest in a few lines. */
import { allOf, counted } from '../../../../src/codec/english.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { hanging, labelled, type LabelledRow } from '../../../../src/text/prose.ts';
import { needsAction, type CheckedItem } from '../production/checklist.ts';
import { actionText, itemActions, itemSentences, PRODUCTION_PAGE, stateWords } from '../production/item-text.ts';
import { isBroken, type LayerJson } from './layer.ts';

/** `items` is undefined if the user cannot read the node's settings. */
export function checkScreen(
  layers: readonly LayerJson[],
  items: readonly CheckedItem[] | undefined,
  nowMs: number,
): string {
  // A hole in the protection comes before the checklist, and a mere warning after it.
  const actions = [
    ...brokenActions(layers.filter(isBroken)),
    ...itemActions(items ?? [], nowMs),
    ...layers.filter((layer) => !isBroken(layer)).flatMap(layerActions),
  ];
  const calm = layers.filter((layer) => problemsOf(layer).length === 0);
  const others = (items ?? []).filter((item) => !needsAction(item));
  // Whoever has set up an optional item must see what came of it.
  const isFolded = ({ state, lastTriedMs }: CheckedItem): boolean => state === 'missing' && lastTriedMs === undefined;
  const itemRows = others
    .filter((item) => !isFolded(item))
    .map((item): LabelledRow => [item.name, `${stateWords(item)}: ${itemSentences(item, nowMs)}`]);
  const isPartial = items === undefined || [...layers.filter(({ required }) => required), ...items].some(isUnknown);
  return [
    hanging('', heading(layers, actions.length, isPartial)) + actions.join(''),
    labelled(itemRows),
    labelled(foldedRows(calm, others.filter(isFolded), items === undefined)),
  ]
    .filter((part) => part !== '')
    .join('\n');
}

const isUnknown = ({ state }: LayerJson | CheckedItem): boolean => state === 'unknown';
const namesOf = (layers: readonly LayerJson[]): readonly string[] => layers.map(({ layer }) => layer);

function heading(layers: readonly LayerJson[], actions: number, isPartial: boolean): string {
  if (actions === 0) return `Nothing needs action${isPartial ? ', as far as your permissions let you see' : ''}.`;
  const failure = layers.some(isBroken) ? 'At least one required check has failed. ' : '';
  return `${failure}${counted(actions, 'thing')} ${actions === 1 ? 'needs' : 'need'} action:`;
}

/** A driver that waits for the chain is no hole, but it can keep the chain from starting again. */
function problemsOf(one: LayerJson): readonly string[] {
  const { layer, state, found, warnings = [] } = one;
  if (warnings.length > 0) return warnings;
  return isBroken(one) || (layer === 'drivers' && state === 'missing') ? found.split(' | ') : [];
}

/** Right after `init` or a restart, several layers wait for the same thing, so that is said once. */
function brokenActions(broken: readonly LayerJson[]): readonly string[] {
  const isStarting = broken.some(({ layer, found }) => layer === 'observers' && /^0 of 1 .*: starting$/.test(found));
  if (!isStarting) return broken.flatMap(layerActions);
  const waits = ({ layer, found }: LayerJson): boolean =>
    layer === 'observers' || layer === 'canaries' || found.includes('too few observers have reported it');
  return [
    actionText(
      'The node is starting, and has not tested its gate yet. Wait a minute, then run:',
      'kubectl chain check',
    ),
    ...broken.filter((layer) => !waits(layer)).flatMap(layerActions),
  ];
}

function layerActions(one: LayerJson): readonly string[] {
  const problems = problemsOf(one);
  const hasCommand = problems.some((problem) => problem.includes('kubectl '));
  return problems.map((problem, i) =>
    actionText(`${one.layer}: ${problem}`, hasCommand || i < problems.length - 1 ? '' : remedyOf(one)),
  );
}

/** For a layer whose own words name no command. */
function remedyOf({ layer, found }: LayerJson): string {
  if (layer === 'observers' || layer === 'canaries' || found.includes('observers')) return 'kubectl chain status';
  if (layer === 'record hook' || layer.startsWith('webhook ')) return 'kubectl chain install';
  return layer === 'policy names' ? 'kubectl chain policies' : `kubectl chain check ${layer}`;
}

function foldedRows(
  layers: readonly LayerJson[],
  optionalItems: readonly CheckedItem[],
  isChecklistUnread: boolean,
): readonly LabelledRow[] {
  // These say that less is protected than the reader may think.
  const limits = layers.filter(({ layer, state }) => layer === 'scope' || (layer === 'workloads' && state !== 'ok'));
  const rest = layers.filter((layer) => !limits.includes(layer));
  const fine = rest.filter(({ state }) => state === 'ok');
  const unread = namesOf(rest.filter((layer) => layer.required && isUnknown(layer)));
  const absent = rest.filter(({ state }) => state === 'missing');
  const optional = [
    ...optionalItems.map(({ name }) => name),
    ...when(absent.length > 0, `${counted(absent.length, 'more layer')} of defence against bypassing the votes`),
  ];
  return [
    ['Scope', ...limits.map(({ found }) => found)],
    ['Fine', ...when(fine.length > 0, `${counted(fine.length, 'layer')} of defence`)],
    ['Optional', ...when(optional.length > 0, allOf(optional))],
    [
      'Not seen',
      ...when(unread.length > 0, `you cannot inspect ${allOf(unread)}, so the result relies on what the nodes report`),
      ...when(
        isChecklistUnread,
        `you cannot read the node's settings, so ask an administrator about ${PRODUCTION_PAGE}`,
      ),
    ],
    ['Details', 'all layers: kubectl chain check -o wide', 'one layer or item: kubectl chain check NAME'],
  ];
}
