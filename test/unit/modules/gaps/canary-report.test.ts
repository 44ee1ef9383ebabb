import { expect, test } from 'vitest';
import { TRANSITIONS_MAX } from '../../../../src/modules/gaps/types.ts';
import { alone, START_MS } from '../../state-machine/test-chain.ts';
import { reportBy, timelineAt, zonedGenesis } from './reports.ts';

test('a cluster that fails closed for all has no timelines', () => {
  const chain = alone();
  expect(chain.verdict(reportBy(chain, 'alpha', [['proven', START_MS]]))).toBe('LEDGER_CANARY_REPORT');
});

test('an observer can only append to its timeline', () => {
  const chain = alone(zonedGenesis()).advance(1_000);
  expect(chain.verdict(reportBy(chain, 'alpha', [['unproven', START_MS]]))).toBe('LEDGER_CANARY_REPORT');
  expect(chain.verdict(reportBy(chain, 'alpha', [['proven', START_MS]]))).toBe('DONE OK');
  const { nowMs } = chain.advance(1_000);
  const next = reportBy(chain, 'alpha', [['unproven', nowMs]]);
  for (const wrong of [
    { ...next, previous: null },
    { ...next, throughMs: nowMs + 120_000 },
    { ...next, throughMs: nowMs - 1 },
    { ...next, transitions: [], throughMs: START_MS },
    reportBy(chain, 'alpha', [['unproven', START_MS]]),
    reportBy(chain, 'alpha', [['proven', nowMs]]),
  ])
    expect(chain.verdict(wrong)).toBe('LEDGER_CANARY_REPORT');
  expect(chain.verdict(next)).toBe('DONE OK');
});

test('the state keeps the first and the newest transitions', () => {
  const chain = alone(zonedGenesis());
  const all = Array.from({ length: TRANSITIONS_MAX + 3 }, (_, i) => {
    const report = reportBy(chain.advance(1_000), 'alpha', [[i % 2 === 0 ? 'proven' : 'unproven', chain.nowMs]]);
    chain.run(report);
    return report.transitions[0];
  });
  expect(timelineAt(chain, 'alpha')?.transitions).toEqual([all[0], ...all.slice(4)]);
});
