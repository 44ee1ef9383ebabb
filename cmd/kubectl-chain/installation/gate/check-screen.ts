/** `check` for a person: what needs action, then the checklist for production, and the rest in a few lines. */
import type { Item } from '../production/item.ts';
import { commandsIn, fault, problemLine, type Problem } from '../../../../src/client/problems/problem.ts';
import { command, say } from '../../../../src/text/sentence.ts';
import { hanging, labelled, type LabelledRow } from '../../../../src/text/terminal.ts';
import { allOf, counted } from '../../../../src/codec/english.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { needsAction } from '../production/checklist.ts';
import { actionLines, itemProblems, itemSentences, PRODUCTION_PAGE, stateWords } from '../production/item-text.ts';
import { isBroken, problemsOf, type Layer } from './layer.ts';

/** `items` is undefined if the user cannot read the node's settings. */
export function checkScreen(
  layers: readonly Layer[],
  items: readonly Item[] | undefined,
  nowMs: number,
): readonly string[] {
  // A hole in the protection comes before the checklist, and a mere warning after it.
  const actions = [
    ...brokenActions(layers.filter(isBroken)),
    ...itemProblems(items ?? [], nowMs),
    ...layers.filter((layer) => !isBroken(layer)).flatMap(layerActions),
  ];
  const calm = layers.filter((layer) => problemsOf(layer).length === 0);
  const others = (items ?? []).filter((item) => !needsAction(item));
  // Whoever has set up an optional item must see what came of it.
  const isFolded = ({ state, lastTriedMs }: Item): boolean => state === 'missing' && lastTriedMs === undefined;
  const itemRows = others
    .filter((item) => !isFolded(item))
    .map((item): LabelledRow => [item.name, say`${stateWords(item)}: ${itemSentences(item, nowMs)}`]);
  const isPartial = items === undefined || [...layers.filter(({ required }) => required), ...items].some(isUnknown);
  return [
    [...hanging('', heading(layers, actions.length, isPartial)), ...actions.flatMap(actionLines)],
    labelled(itemRows),
    labelled(foldedRows(calm, others.filter(isFolded), items === undefined)),
  ]
    .filter((part) => part.length > 0)
    .flatMap((part, i) => (i === 0 ? part : ['', ...part]));
}

const isUnknown = ({ state }: Layer | Item): boolean => state === 'unknown';
const namesOf = (layers: readonly Layer[]): readonly string[] => layers.map(({ layer }) => layer);

function heading(layers: readonly Layer[], actions: number, isPartial: boolean): string {
  if (actions === 0) return `Nothing needs action${isPartial ? ', as far as your permissions let you see' : ''}.`;
  const failure = layers.some(isBroken) ? 'At least one required check has failed. ' : '';
  return `${failure}${counted(actions, 'thing')} ${actions === 1 ? 'needs' : 'need'} action:`;
}

/** Right after `init` or a restart, several layers wait for the same thing, so that is said once. */
function brokenActions(broken: readonly Layer[]): readonly Problem[] {
  if (!broken.flatMap(problemsOf).some(({ kind }) => kind === 'observer-starting')) return broken.flatMap(layerActions);
  const text = 'The node is starting, and has not tested its gate yet. Wait a minute, then run:';
  return [
    fault('observer-starting', text, command('kubectl chain check')),
    ...broken.filter(({ awaitsObservers }) => awaitsObservers !== true).flatMap(layerActions),
  ];
}

function layerActions(one: Layer): readonly Problem[] {
  const { layer, next = command(`kubectl chain check ${layer}`) } = one;
  const problems = problemsOf(one);
  const hasCommand = problems.map(problemLine).flatMap(commandsIn).length > 0;
  return problems.map((problem, i) => ({
    ...problem,
    text: say`${layer}: ${problemLine(problem)}`,
    remedies: when(!hasCommand && i === problems.length - 1, next),
  }));
}

function foldedRows(
  layers: readonly Layer[],
  optionalItems: readonly Item[],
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
