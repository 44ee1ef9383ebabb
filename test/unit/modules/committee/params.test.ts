import { expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { versionOf } from '../../../../src/review/configuration/comparison.ts';
import { validateGenesis } from '../../../../src/ledger/genesis-rules.ts';
import { genesisOf, TestChain } from '../../state-machine/test-chain.ts';
import { decide } from './set-changes.ts';

const DAY_MS = 86_400_000;

function shortened(days: number, appVersion = APP_VERSION_NEWEST): readonly [string, number | undefined] {
  const chain = new TestChain({ appVersion }).ready();
  const before = chain.app.params();
  const params = { ...before, ungovernedBodyRetentionMs: days * DAY_MS };
  const outcome = decide(chain, [{ type: 'params-put', params, replaces: versionOf(before) }]);
  return [outcome, chain.app.params().ungovernedBodyRetentionMs];
}

test('a vote shortens the retention of ungoverned contents, to a week at least', () => {
  expect(shortened(7)).toEqual(['EXECUTED', 7 * DAY_MS]);
  expect(shortened(6)).toEqual([expect.stringContaining('GOVERNANCE_PARAMS'), undefined]);
});

test('P9: earlier rules refuse that parameter, in a vote and in a genesis', () => {
  expect(shortened(30, 8)).toEqual([expect.stringContaining('LEDGER_RULES'), undefined]);
  const options = { appVersion: 8, params: { ungovernedBodyRetentionMs: 30 * DAY_MS } };
  expect(() => validateGenesis(genesisOf(options), () => true)).toThrow('needs version 9');
});

test.each([
  [APP_VERSION_NEWEST, 'EXECUTED', ['hr']],
  [11, 'LEDGER_RULES', undefined],
])('P9: under rules %i, a vote to keep the values of a namespace ends with %s', (appVersion, outcome, kept) => {
  const chain = new TestChain({ appVersion }).ready();
  const before = chain.app.params();
  const params = { ...before, valuesKeptIn: ['hr'] };
  expect(decide(chain, [{ type: 'params-put', params, replaces: versionOf(before) }])).toContain(outcome);
  expect(chain.app.params().valuesKeptIn).toEqual(kept);
});
