import { expect, test } from 'vitest';
import { LOSSES_KEY } from '../../../../src/modules/gaps/state-keys.ts';
import { stateDocument } from '../../../../src/replica/state-document.ts';
import type { ValidatorId } from '../../../../src/types/brand.ts';
import { alone, START_MS } from '../../state-machine/test-chain.ts';

const claim = (node: string, height: number, sinceMs = START_MS) =>
  ({ kind: 'data-loss', node: node as ValidatorId, height, sinceMs, untilMs: 2 * START_MS, reason: 'fire' }) as const;

test('P3: a loss counts once, when f + 1 validators name the same last block, and never ends in the future', () => {
  const chain = alone().advance(1_000);
  expect(chain.verdict(claim('alpha', 100))).toBe('LEDGER_DATA_LOSS');
  chain.run(claim('alpha', 0));
  chain.run(claim('beta', 1));
  chain.run(claim('alpha', 1, 0));
  expect(chain.verdict(claim('beta', 0))).toBe('LEDGER_DATA_LOSS');
  expect(stateDocument(chain.app, LOSSES_KEY)).toBeUndefined();
  chain.run(claim('gamma', 1));
  const untilMs = chain.app.info().timeMs;
  chain.advance(1_000).run(claim('delta', 1));
  expect(stateDocument(chain.app, LOSSES_KEY)).toMatchObject([{ height: 1, untilMs, nodes: ['beta', 'gamma'] }]);
});
