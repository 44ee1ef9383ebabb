import type { OrgId } from '../../../../src/types/brand.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { CLUSTER } from '../../../unit/state-machine/test-chain.ts';
import { meterOf, readingOf, tariffOf } from '../../../unit/modules/metering/metered-chain.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS, person, versionOf, type Recorder, type Scene } from '../recorder.ts';

const [alpha, beta, delta] = ['alpha', 'beta', 'delta'] as [OrgId, OrgId, OrgId];

/** A complete window with a liar, one that closes at its deadline, a gap, remarks, an outage, and the end. */
function metering(chain: Recorder): void {
  const subsidies = [{ sponsor: delta, account: 'shop', percent: '12.5', maximum: '100' }];
  const tariff = tariffOf({ periodMs: 3 * HOUR_MS, operatorFee: '0.333333', subsidies });
  chain.decide({ type: 'tariff-put', cluster: CLUSTER, tariff, replaces: null });
  const fromMs = meterOf(chain).open?.fromMs ?? 0;
  const cores = [{ alpha: 100, beta: 101, gamma: 102, delta: 999 }, { alpha: 7, beta: 7, gamma: 7 }, { alpha: 5 }];
  for (const [i, reported] of cores.entries()) {
    chain.pass(fromMs + (i + 1) * HOUR_MS - chain.nowMs);
    chain.send(
      ...Object.entries(reported).map(([org, count]) => ({
        ...readingOf(chain, org, fromMs + i * HOUR_MS, [count * 3_600_000, 1e9, 1e10, 1_234_567]),
        unpriced: [{ pool: 'general', resource: 'nvidia.com/gpu' }],
      })),
    );
  }
  chain.pass(15 * MINUTE_MS);
  const period = meterOf(chain).latest ?? '';
  chain.send({ kind: 'dispute', ...person('beta'), cluster: CLUSTER, period, line: 1, reason: 'too much' });
  const correction = { period, payer: beta, provider: alpha, amount: '-1.5', currency: 'EUR', reason: 'outage' };
  chain.decide({ type: 'correction-put', cluster: CLUSTER, correction });
  chain.decide({ type: 'tariff-put', cluster: CLUSTER, tariff: null, replaces: versionOf(tariff) });
  chain.advance(10 * DAY_MS).block();
  chain.must(meterOf(chain).open, null);
}

export const METERING: readonly Scene[] = [{ name: 'metering', since: SINCE_VERSION.metering, play: metering }];
