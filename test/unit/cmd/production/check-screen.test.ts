import { expect, test } from 'vitest';
import type { Item } from '../../../../cmd/kubectl-chain/installation/production/item.ts';
import { fault, onNode, toInstall, warning } from '../../../../src/client/problems/problem.ts';
import { say } from '../../../../src/text/sentence.ts';
import { screen } from '../../../../src/text/terminal.ts';
import { checkScreen } from '../../../../cmd/kubectl-chain/installation/gate/check-screen.ts';
import { AWAITS_OBSERVERS, withProblems, type Layer } from '../../../../cmd/kubectl-chain/installation/gate/layer.ts';

const NOW_MS = 3_600_000;

function layer(name: string, state: Layer['state'], more: Partial<Layer> = {}): Layer {
  return { layer: name, state, required: true, summary: '', found: 'it is not installed', notCovered: '', ...more };
}

const shown = (...args: Parameters<typeof checkScreen>): string => screen(checkScreen(...args));

const CALM = [layer('webhook a', 'ok'), layer('canaries', 'ok'), layer('guard policy', 'missing', { required: false })];
const PORT: Item = {
  name: 'port',
  state: 'missing',
  isOptional: true,
  text: 'Pods can reach it.',
  remedies: [],
};
const BACKUPS: Item = {
  name: 'backups',
  state: 'done',
  text: 'One has arrived.',
  remedies: [],
  lastWorkedMs: 3_000_000,
};

test('a clean check says when each item worked, and folds the rest', () => {
  expect(shown(CALM, [BACKUPS, PORT], NOW_MS)).toBe(`Nothing needs action.

backups  works: One has arrived. Confirmed 10m ago.

Fine      2 layers of defence
Optional  port and 1 more layer of defence against bypassing the votes
Details   all layers: kubectl chain check -o wide
          one layer or item: kubectl chain check NAME
`);
});

test('holes in the protection come first, then items, then warnings, each with a command', () => {
  const layers = [
    layer('controllers', 'missing', {
      required: false,
      problems: [warning('narrow', say`too narrow: ${toInstall('run')}`)],
    }),
    layer('webhook a', 'missing', { next: toInstall() }),
  ];
  const failing: Item = {
    ...BACKUPS,
    state: 'failing',
    text: 'No bucket.',
    remedies: [onNode('try')],
  };
  expect(shown(layers, [failing], NOW_MS).split('\n\n')[0])
    .toBe(`At least one required check has failed. 3 things need action:
! webhook a: it is not installed
    kubectl chain install
! backups (FAILS): No bucket. Last worked 10m ago.
    kubectl chain node try
! controllers: too narrow: run kubectl chain install`);
});

test('every finding and every line of a remedy is shown', () => {
  const findings = layer(
    'findings',
    'missing',
    withProblems([1, 2].map((id) => warning('finding', `finding/${id} is open`))),
  );
  const text = shown([findings], [{ ...BACKUPS, state: 'failing', remedies: ['Correct it.', 'Try again.'] }], NOW_MS);
  expect(text).toContain('! findings: finding/1 is open\n! findings: finding/2 is open\n');
  expect(text).toContain('    Correct it.\n    Try again.\n');
});

test('a node that is starting is one thing to wait for, and hides no other problem', () => {
  const layers = [
    layer('webhook a', 'missing', AWAITS_OBSERVERS),
    layer('record hook', 'missing'),
    layer('observers', 'missing', { ...AWAITS_OBSERVERS, problems: [fault('observer-starting', 'acme: starting')] }),
    layer('canaries', 'missing', AWAITS_OBSERVERS),
  ];
  const text = shown(layers, [], NOW_MS);
  expect(text.match(/^! .{11}/gm)).toEqual(['! The node is', '! record hook']);
});

test('an item that is only set up is not done', () => {
  const untried: Item = { name: 'heartbeat', state: 'untried', text: 'It has a receiver.', remedies: [] };
  expect(shown(CALM, [untried], NOW_MS)).toMatch(/^1 thing needs action:\n! heartbeat \(not tried yet\)/);
});

test('an optional item is not folded once somebody has set it up, and needs action only if it fails', () => {
  const screenWith = (more: Partial<Item>) => shown(CALM, [{ ...PORT, ...more }], NOW_MS);
  expect(screenWith({ lastTriedMs: 1 })).toMatch(/^Nothing needs action\.\n\nport +missing \(optional\): Pods can/);
  expect(screenWith({ state: 'untried' })).toMatch(/^Nothing needs action\.\n\nport +not tried yet/);
  expect(screenWith({ state: 'failing' })).toMatch(/^1 thing needs action/);
});

test('a reader who may not see everything is not told that all is well', () => {
  const heading = 'Nothing needs action, as far as your permissions let you see.';
  expect(shown(CALM, undefined, NOW_MS)).toMatch(new RegExp(`^${heading}[^]*cannot read the node's settings`));
  expect(shown([layer('webhook a', 'unknown')], [], NOW_MS)).toMatch(/let you see\.[^]*cannot inspect webhook a/);
  expect(shown(CALM, [{ ...BACKUPS, state: 'unknown' }], NOW_MS)).toContain(heading);
});

test("other people's text cannot move the cursor", () => {
  const item: Item = { ...BACKUPS, state: 'failing', text: '\u001b[2J', remedies: [onNode('\u001b[2J')] };
  expect(shown([layer('findings', 'missing', { found: '\u001b[2J' })], [item], NOW_MS)).not.toContain('\u001b');
});
