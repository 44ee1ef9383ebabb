import { describe, expect, test } from 'vitest';
import { askedSource } from '../../../../src/review/proposal/source.ts';
import { termsHashOf } from '../../../../src/modules/proposals/terms.ts';
import { sourceSchema } from '../../../../src/schema/source.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { alone, sha256 } from '../../state-machine/test-chain.ts';
import { NEEDS_VOTES, running, Shop, V1, V2 } from '../admission/grants/shop.ts';

const source = { url: 'https://git.example.org/shop/deploy/pull/7', commit: 'a'.repeat(40) };
const IMPOSSIBLE = 'REFUSED GOVERNANCE_WITHDRAWAL_NOT_POSSIBLE';

describe('the source of a proposal', () => {
  test('is among the terms that a ballot signs', () => {
    const { chain, web } = new Shop();
    chain.propose('alpha', [web.change(null, V1)], { source });
    const proposal = chain.proposal(1);
    const hashes = [source, { ...source, commit: 'b'.repeat(40) }, { url: source.url }].map((one) =>
      termsHashOf(sha256, proposal.termsHash, { ...proposal, source: one }, []),
    );
    expect([proposal.source, new Set(hashes).size]).toEqual([source, 3]);
  });

  test('P9 is refused before version 9', () => {
    const { chain, web } = new Shop({ appVersion: 8 });
    expect(chain.propose('alpha', [web.change(null, V1)], { source })).toContain('LEDGER_RULES');
  });

  test.each([
    'javascript:alert(1)',
    'ftp://example.org/7',
    'https://ci:token@example.org/7',
    'https://example.org\\@evil.example/7',
    'https://example.org/7 and more',
    'https://example.org/7\n',
    'https://example.org/"><b>',
    'https://example.org/\u202e7',
    `https://example.org/${'7'.repeat(500)}`,
  ])('cannot be %j', (url) => {
    expect(sourceSchema.safeParse({ url }).success).toBe(false);
    expect(() => askedSource({ source: url })).toThrow('--source');
  });

  test('has a whole commit, or none', () => {
    expect(askedSource({ source: source.url, commit: source.commit.toUpperCase() })).toEqual(source);
    expect(() => askedSource({ source: source.url, commit: 'abc1234' })).toThrow('full hash');
    expect(() => askedSource({ commit: source.commit })).toThrow('--commit needs --source');
  });
});

describe('an approval', () => {
  test('P1 admits nothing once its proposer has given it up', () => {
    const shop = running();
    const id = shop.approve([[shop.web, V2]]);
    expect(shop.chain.withdraw('beta', id)).toBe(IMPOSSIBLE);
    expect(shop.chain.withdraw('alpha', id)).toBe('DONE OK');
    expect(shop.chain.proposal(id)).toMatchObject({ unused: 'REVOKED', endCode: 'GOVERNANCE_WITHDRAWN' });
    expect(shop.ask(shop.web, V2)).toBe(NEEDS_VOTES);
  });

  test('cannot be given up in the middle of a release under rules 9', () => {
    const shop = running({ appVersion: SINCE_VERSION.pullRequests });
    const id = shop.approve([
      [shop.web, V2],
      [shop.settings, V1],
    ]);
    shop.ask(shop.web, V2);
    expect(shop.chain.withdraw('alpha', id)).toBe(IMPOSSIBLE);
  });

  test('P9 cannot be given up before version 9', () => {
    const shop = new Shop({ appVersion: 8 });
    expect(shop.chain.withdraw('alpha', shop.approve([[shop.web, V1]]))).toBe(IMPOSSIBLE);
  });

  test('cannot be given up twice to hold a change back', () => {
    const shop = running();
    shop.chain.withdraw('alpha', shop.approve([[shop.web, V2]]));
    const again = shop.approve([[shop.web, V2]]);
    expect(shop.chain.proposal(again).repeated).toBe(true);
    expect(shop.chain.withdraw('alpha', again)).toBe(IMPOSSIBLE);
  });
});

describe('a repeated proposal with a source and an approving ballot', () => {
  function repeated() {
    const chain = alone().ready();
    const { web, settings } = new Shop({ chain });
    const [kept, added] = [web.change(null, V1), web.change(settings.live, V2)];
    chain.propose('alpha', [kept], { source });
    chain.withdraw('alpha', 1);
    chain.propose('alpha', [kept, added], { source });
    chain.held(2);
    chain.vote('beta', 2);
    expect(chain.proposal(2)).toMatchObject({ state: 'OPEN', repeated: true });
    return { chain, added };
  }

  test('can be withdrawn for the next push', () => {
    expect(repeated().chain.withdraw('alpha', 2)).toBe('DONE OK');
  });

  test('gives way to another member, but not to its own proposer', () => {
    const { chain, added } = repeated();
    expect(chain.propose('alpha', [added], { source })).toBe('REFUSED GOVERNANCE_PROPOSAL_EXISTS');
    expect(chain.propose('gamma', [added])).toBe('DONE OK');
  });
});
