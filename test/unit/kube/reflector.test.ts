import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { listOnce, Reflector } from '../../../src/kube/reflector.ts';
import type { JsonObject } from '../../../src/types/json.ts';

const items = [{ name: 'a' }, { name: 'b' }, { name: 'c' }];
const http = { get: async () => ({ metadata: { resourceVersion: '5' }, items }), watch: () => () => undefined };

/** Takes a second for each object. */
function slowReader() {
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  return vi.fn<(object: JsonObject) => JsonObject>((object) => {
    vi.advanceTimersByTime(1_000);
    return object;
  });
}

test('P6: other work runs while a page of a list is read', async () => {
  const read = slowReader();
  const listed = listOnce(http, '/api/v1/configmaps', read);
  await nextTurn();
  expect(read).toHaveBeenCalledTimes(1);
  expect(await listed).toEqual({ items, version: '5' });
});

test('a reflector that is stopped within a page reads no more and hands over nothing', async () => {
  const read = slowReader();
  const handler = vi.fn<() => void>();
  const handlers = { onList: handler, onEvent: handler, onState: handler };
  const reflector = new Reflector('/api/v1/configmaps', { http, read, ...handlers });
  reflector.start();
  await nextTurn();
  reflector.stop();
  for (let turn = 0; turn <= items.length; turn += 1) await nextTurn();
  expect(read).toHaveBeenCalledTimes(1);
  expect(handler).not.toHaveBeenCalled();
});
