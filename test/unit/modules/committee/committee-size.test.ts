import { describe, expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { blockLeafBytes, decodeLeaf, nextValidatorsOf } from '../../../../src/ledger/index.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import { configProposal } from '../../../../src/modules/proposals/config-proposal.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import type { BlockLeaf } from '../../../../src/types/leaf.ts';
import { alone, CLUSTER, genesisOf, sha256, validatorOf, type TestChain } from '../../state-machine/test-chain.ts';
import { moveOf, onCometBft } from '../engine/moves.ts';
import { current, decide, descriptorOf, handover, ids, largest, rotation } from './set-changes.ts';

const namesOf = (n: number): string[] => ['alpha', ...Array.from({ length: n - 1 }, (_, i) => `org-${i}`)];
/** A test chain does not check its genesis, so it can also begin with more than 23. */
const chainOf = (n: number, appVersion = APP_VERSION_NEWEST): TestChain =>
  alone({ orgs: namesOf(n), appVersion, policies: [], hooks: 8 });
const passed = (chain: TestChain, change: ConfigChange): string => decide(chain, [change], ids(chain));
const joining = (name: string): ConfigChange => ({
  type: 'validator-join',
  descriptor: descriptorOf(validatorOf(name)),
  replaces: null,
});
const STORE: ConfigChange = { type: 'store-put', cluster: CLUSTER };

/** What a node answers to the member who proposes this. */
function refusalOf(chain: TestChain, ...config: readonly ConfigChange[]): string {
  const check = chain.app.checkTx(
    chain.sign({ ...configProposal(config, 'nonce'), org: 'alpha' as OrgId, member: 'ann' }),
    chain.nowMs,
  );
  return check.ok ? '' : check.message;
}

describe('the 24th organisation', () => {
  test('is refused on the embedded engine, with the way to CometBFT', () => {
    expect(refusalOf(chainOf(23), joining('more'))).toContain('kubectl chain propose engine cometbft');
    expect(refusalOf(chainOf(23, 6), joining('more'))).toContain('kubectl chain propose upgrade');
  });

  test('is refused on CometBFT too, if the chain has the store', () => {
    const chain = onCometBft(chainOf(23));
    expect(refusalOf(chain, STORE, joining('more'))).toContain('the store runs on the embedded engine');
  });

  test('keeps the store and the embedded engine away, as soon as it is admitted and until it is removed', () => {
    const chain = onCometBft(chainOf(23));
    expect(passed(chain, joining('more'))).toBe('EXECUTED');
    for (const change of [STORE, moveOf(chain, 'embedded')])
      expect(refusalOf(chain, change)).toContain('24 are admitted: remove 1 first');
    const replaces = versionHash(sha256, validatorOf('more'));
    expect(passed(chain, { type: 'validator-remove', org: 'more' as OrgId, replaces })).toBe('EXECUTED');
    expect([STORE, moveOf(chain, 'embedded')].map((change) => refusalOf(chain, change))).toEqual(['', '']);
  });
});

describe('P9: under rules 6, no block may have what only a large committee needs', () => {
  test.each([
    [23, 'REFUSED GOVERNANCE_CONFIG_INVALID'],
    [24, 'LEDGER_RULES'],
  ])('a cluster that names %i organisations', (n, verdict) => {
    const chain = chainOf(4, 6);
    const before = chain.genesis.clusters[0]!;
    const [orgs, replaces] = [namesOf(n) as OrgId[], versionHash(sha256, before)];
    for (const part of [{ observers: orgs }, { hooks: [{ name: 'hook', orgs }] }])
      expect(chain.configure('alpha', [{ type: 'cluster-put', cluster: { ...before, ...part }, replaces }])).toBe(
        verdict,
      );
  });

  test.each([
    [6, 8_192, 'DONE OK'],
    [6, 8_193, 'LEDGER_RULES'],
    [APP_VERSION_NEWEST, 8_193, 'DONE OK'],
  ])('a handover under rules %i with a note of %i characters', (appVersion, length, verdict) => {
    const chain = chainOf(4, appVersion);
    chain.run(rotation(chain, 'alpha', 'tls'));
    const notes = handover(chain);
    // Lines of unknown keys are ignored.
    const line = (name: string): string => `\u2014 ${name} AAAAAAAA\n`;
    const after = notes.after + line('x'.repeat(length - notes.after.length - line('').length));
    expect(chain.verdict({ ...notes, after })).toBe(verdict);
  });
});

describe('the leaf of a block that changes the validators', () => {
  function leafOfRotation(chain: TestChain): BlockLeaf['block'] {
    chain.run(rotation(chain, 'org-3', 'tls'));
    const decoded = decodeLeaf(chain.source.readLeaf(chain.app.info().state.logSize - 1) as Uint8Array);
    return (decoded.leaf as BlockLeaf).block;
  }

  test('P9: lists up to 23, as under earlier rules', () => {
    const chain = chainOf(23);
    const block = leafOfRotation(chain);
    expect([block.nextValidators, block.validatorChanges]).toEqual([current(chain), undefined]);
  });

  test.each([
    ['24', genesisOf({ orgs: namesOf(24) })],
    ['23 with the longest addresses', { ...genesisOf({ orgs: namesOf(23) }), validators: namesOf(23).map(largest) }],
  ])('has only the changes of %s, which lead to the new set from the old one alone', (_what, genesis) => {
    const chain = alone(genesis);
    const block = leafOfRotation(chain);
    expect(blockLeafBytes(block).length).toBeLessThan(5_000);
    expect(nextValidatorsOf(block, genesis.validators, sha256)).toEqual(current(chain));
    expect(nextValidatorsOf(block, genesis.validators.slice(1), sha256)).toBeUndefined();
  });
});
