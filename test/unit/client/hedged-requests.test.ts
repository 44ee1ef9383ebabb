import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { EndpointPool } from '../../../src/client/endpoint-pool.ts';
import type { Transport } from '../../../src/client/transport.ts';

const NODES: Record<string, { readonly status: number; readonly afterMs: number }> = {
  current: { status: 200, afterMs: 10 },
  refusing: { status: 503, afterMs: 10 },
  slow: { status: 200, afterMs: 14_000 },
};

const get: Transport['get'] = (endpoint) => {
  const { status, afterMs } = NODES[endpoint]!;
  return new Promise((resolve) => setTimeout(resolve, afterMs, { status, body: new Uint8Array() }));
};

beforeEach(() => void vi.useFakeTimers({ now: 0 }));
afterEach(() => void vi.useRealTimers());

test.each([
  [['refusing', 'current'], 'current', 20, 'current'],
  [['slow', 'current'], 'current', 1_010, 'current'],
  [['slow', 'refusing'], 'no answer', 9_010, 'refusing'],
  [['slow'], 'slow', 14_000, 'slow'],
])('a hedged request to %j ends with %s after %i ms; then %s is asked first', async (endpoints, ...expected) => {
  const pool = new EndpointPool(endpoints, { get } as Transport);
  const ended = pool
    .askHedged('/', async (_answer, endpoint) => endpoint)
    .catch(() => 'no answer')
    .then((result) => [result, Date.now(), pool.endpoints[0]]);
  await vi.runAllTimersAsync();
  expect(await ended).toEqual(expected);
});
