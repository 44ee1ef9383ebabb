import { expect, test } from 'vitest';
import { memoryProblems } from '../../../../cmd/kubectl-chain/installation/gate/reported-problems.ts';
import { plainLine } from '../../../../src/client/problems/problem.ts';
import { HeldObjects } from '../../../../src/observer/watch/held-objects.ts';
import { MemoryBudget } from '../../../../src/observer/watch/memory-budget.ts';
import type { ObserverStatus } from '../../../../src/types/observing.ts';

const MIB = 2 ** 20;
const GIB = 2 ** 30;
const data = 'x'.repeat(MIB - 4_000);
/** Just under 1 MiB. */
const object = (i: number) => ({ metadata: { uid: String(i) }, data });

function listing(budget: MemoryBudget, count: number): HeldObjects {
  const held = new HeldObjects(budget.claim());
  for (let i = 0; i < count; i++) held.listed(object(i));
  return held;
}

test('a list that does not fit is counted whole, and leaves the budget to others', () => {
  const budget = new MemoryBudget(GIB);
  expect(listing(budget, 300).takeList()).toBeUndefined();
  expect(Math.ceil(budget.status().governedBytes / MIB)).toBe(300);
  expect(listing(budget, 192).takeList()).toHaveLength(192);
});

test.each(['dropList', 'release'] as const)('%s frees what a list has taken', (end) => {
  const budget = new MemoryBudget(GIB);
  listing(budget, 150)[end]();
  expect(listing(budget, 150).takeList()).toHaveLength(150);
  expect(listing(budget, 150).takeList()).toBeUndefined();
});

test('objects that outgrow the budget stop their own watch and no small one, until a new list fits', () => {
  const budget = new MemoryBudget(GIB);
  const large = listing(budget, 192);
  large.takeList();
  large.changed(object(0), false);
  expect(large.isOverBudget).toBe(false);
  large.changed(object(192), false);
  expect([large.isOverBudget, large.fitsAgain]).toEqual([true, false]);
  expect(listing(budget, 2).takeList()).toHaveLength(2);
  for (let i = 0; i < 20; i++) large.changed(object(i), true);
  expect([large.isOverBudget, large.fitsAgain]).toEqual([true, true]);
});

function statusLines(limitGib: number, governedMib: number): string {
  const budget = new MemoryBudget(limitGib * GIB);
  const uncompared = listing(budget, governedMib).takeList() === undefined ? ['secrets in shop'] : [];
  const observing = { memory: { ...budget.status(), uncompared } } as unknown as ObserverStatus;
  const problems = memoryProblems([{ org: 'acme', cluster: 'main', askedSinceMs: null, observing }]);
  return problems.map(plainLine).join('\n');
}

test.each([160, 200, 450, 700])('the limit that status advises for %i MiB ends its warning', (governedMib) => {
  const advised = /node set resources.limits.memory=(\d)Gi$/.exec(statusLines(1, governedMib))?.[1];
  expect(advised).toBeDefined();
  expect(statusLines(Number(advised), governedMib)).toBe('');
});

test('status advises no limit that the heap cannot use', () => {
  expect(statusLines(1, 900)).toContain('resources.limits.memory=4Gi');
  expect(statusLines(4, 1_200)).toContain('a memory limit of 8Gi, and also NODE_OPTIONS=--max-old-space-size=4096');
});
