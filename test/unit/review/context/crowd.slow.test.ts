import { expect, test, vi } from 'vitest';
import { draftOf, flags, Scene } from './scene.ts';

test('among 300 open proposals, only the list of the rival is read', { timeout: 300_000 }, async () => {
  const scene = new Scene();
  const rival = scene.propose([flags({ a: '1' }, { a: '2' })]);
  for (let i = 1; i < 300; i++)
    scene.propose([flags(null, { a: '1' }, `other-${i}`)], ['alpha', 'beta', 'gamma', 'delta'][i % 4]);
  const lists = vi.spyOn(scene.sources.reader, 'details');
  expect(await scene.kinds(draftOf(flags({ a: '1' }, { a: '3' })))).toEqual([`rival-excludes ${rival}`]);
  expect(lists).toHaveBeenCalledOnce();
});
