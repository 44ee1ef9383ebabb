import { expect, test, vi } from 'vitest';
import type { KubeHttp } from '../../../../src/kube/kube-http.ts';
import { MemoryBudget } from '../../../../src/observer/watch/memory-budget.ts';
import { ResourceWatch, type ObjectSink } from '../../../../src/observer/watch/resource-watch.ts';

const resource = { group: '', version: 'v1', resource: 'configmaps', kind: 'ConfigMap', namespaced: true };
const shown = (type: string, resourceVersion: string, uid: string, namespace = 'shop'): unknown => ({
  type,
  object: { metadata: { uid, resourceVersion, namespace } },
});

/** An API server with an empty list at version 5; the test controls each watch. */
function followed() {
  const watches: {
    path: string;
    seconds: number | undefined;
    onEvent: (event: unknown) => void;
    onEnd: (error: Error | null) => void;
    open: boolean;
  }[] = [];
  const lists: string[] = [];
  const http = {
    get: async (path: string) => {
      lists.push(path);
      return { metadata: { resourceVersion: '5' }, items: [] };
    },
    watch: (
      path: string,
      handlers: { onEvent: (event: unknown) => void; onEnd: (error: Error | null) => void },
      seconds?: number,
    ) => {
      const watch = { path, seconds, ...handlers, open: true };
      watches.push(watch);
      return () => (watch.open = false);
    },
  } as unknown as KubeHttp;
  const read: bigint[] = [];
  const changed = vi.fn<ObjectSink['changed']>();
  const sink = {
    willWatch: () => undefined,
    readTo: (_: unknown, version: bigint) => read.push(version),
    interrupted: () => read.splice(0),
    listed: () => undefined,
    changed,
  } as unknown as ObjectSink;
  const watch = new ResourceWatch(resource, {
    http,
    sink,
    memory: new MemoryBudget(2 ** 30),
    scope: '',
    hasOwnWatch: () => false,
    compared: ['shop'],
    contentOf: () => 'content',
    onChange: () => undefined,
    now: () => 1_000,
    warn: () => undefined,
  });
  watch.start();
  return { watch, watches, lists, read, changed };
}

test('P4: a watch that requests a bookmark resumes at its position, without a new list, and does not request another immediately', async () => {
  const { watch, watches, lists } = followed();
  watch.requestBookmark();
  await vi.waitFor(() => expect(watches).toHaveLength(1), 30_000);
  watches[0]?.onEvent(shown('ADDED', '7', 'a'));

  watch.requestBookmark();
  watch.requestBookmark();
  expect(watches.map(({ open }) => open)).toEqual([false, true]);
  expect(watches[1]).toMatchObject({ path: expect.stringMatching(/resourceVersion=7$/), seconds: 3 });

  // The events in the meantime, the position, and the requested end.
  watches[1]?.onEvent(shown('ADDED', '8', 'b'));
  watches[1]?.onEvent(shown('BOOKMARK', '9', ''));
  expect(watch.position?.resourceVersion).toBe('9');
  watches[1]?.onEnd(null);
  await vi.waitFor(() => expect(watches).toHaveLength(3), 30_000);
  expect(watches[2]?.path).toMatch(/resourceVersion=9$/);
  expect(['a', 'b'].map((uid) => watch.history.current(uid).kind)).toEqual(['version', 'version']);
  expect(lists).toHaveLength(1);
  watch.stop();
});

test('P4: after a lost connection nothing is read again, even if there are no events', async () => {
  const { watch, watches, lists, read } = followed();
  await vi.waitFor(() => expect(watches).toHaveLength(1), 30_000);
  watches[0]?.onEvent(shown('ADDED', '7', 'a'));
  watches[0]?.onEnd(new Error('the connection was lost'));
  expect([watch.isSynced, read]).toEqual([false, []]);
  await vi.waitFor(() => expect(watches).toHaveLength(2), 30_000);
  expect([watch.isSynced, read, lists]).toMatchObject([true, [7n], { length: 1 }]);

  // Too old to resume: list everything again.
  watches[1]?.onEvent({ type: 'ERROR', object: { code: 410, message: 'too old resource version' } });
  expect(watch.isSynced).toBe(false);
  await vi.waitFor(() => expect(watches).toHaveLength(3), 30_000);
  expect(lists).toHaveLength(2);
  expect(watches[2]?.path).toMatch(/resourceVersion=5$/);
  watch.stop();
});

test('P4: the sink gets a further namespace from the present position on, and the history stays', async () => {
  const { watch, watches, lists, read, changed } = followed();
  await vi.waitFor(() => expect(watches).toHaveLength(1), 30_000);
  watches[0]?.onEvent(shown('ADDED', '7', 'a', 'dev'));
  expect(changed).not.toHaveBeenCalled();
  expect(read.at(-1)).toBe(7n);

  expect(watch.hasListed('dev')).toBe(false);
  watch.compare(['shop', 'dev']);
  expect(watch.hasListed('dev')).toBe(false);
  await vi.waitFor(() => expect(watches).toHaveLength(2), 30_000);
  watch.compare(['shop', 'dev']);
  expect(lists.slice(1)).toEqual([expect.stringContaining('resourceVersion=7&resourceVersionMatch=Exact')]);
  expect(watch.history.current('a').kind).toBe('version');
  expect(watch.hasListed('dev')).toBe(true);
  watches[1]?.onEvent(shown('MODIFIED', '8', 'a', 'dev'));
  expect(changed).toHaveBeenCalledOnce();
  watch.stop();
});
