import { describe, expect, test } from 'vitest';
import { factsOf } from '../../../../src/modules/findings/finding-facts.ts';
import type { Finding, FoundObject } from '../../../../src/modules/findings/types.ts';
import { FOUND_IGNORED_CHARS_MAX } from '../../../../src/schema/limits.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { alone, hashOf, ORGS, type TestChain } from '../../state-machine/test-chain.ts';
import { findingAt, findingBy, found, ratify, replacesOf } from './findings.ts';

const contentOf = (text: string) => ({ forms: [hashOf(text)], replicas: 3 });
const holding = (text: string, name = 'x'): FoundObject => found(name, { content: contentOf(text) });
const report = (org: string, objects: readonly FoundObject[], sequence = 1) =>
  findingBy(org, { finding: 'unattributed', subject: 'objects', objects, objectCount: objects.length, sequence });
const contents = (chain: TestChain, observers: readonly string[] = ORGS) =>
  factsOf(findingAt(chain, 1) as Finding, observers as readonly OrgId[], 2).objects.map(({ content }) => content);

describe('the content of a found object', () => {
  test('is a fact once f+1 observers attest the same for that object', () => {
    const chain = alone();
    chain.run(report('alpha', [holding('one', 'x'), holding('two', 'y'), holding('one', 'z')]));
    chain.run(report('beta', [holding('two', 'y'), holding('one', 'x'), found('z')]));
    expect(contents(chain)).toEqual([contentOf('one'), contentOf('two'), undefined]);
  });

  test('does not keep observers who differ in it from confirming the object, nor make a vote fail later', () => {
    const chain = alone();
    chain.run(report('delta', [holding('lie')]));
    chain.run(report('alpha', [holding('true')]));
    expect(contents(chain)).toEqual([undefined]);
    const replaces = replacesOf(chain, 1);
    chain.run(report('beta', [holding('true')]));
    expect(contents(chain)).toEqual([contentOf('true')]);
    expect(contents(chain, ['alpha', 'delta'])).toEqual([undefined]);
    expect(ratify(chain, 1, replaces)).toBe('EXECUTED');
  });

  test('is stored once for each observer, and is small', () => {
    const chain = alone();
    chain.run(report('delta', [holding('lie'), holding('lie'), holding('another')]));
    chain.run(report('delta', [holding('a third')], 2));
    expect(findingAt(chain, 1)?.contents).toEqual([{ object: 0, content: contentOf('lie'), by: ['delta'] }]);
    const content = { ...contentOf('x'), ignored: ['/'.repeat(FOUND_IGNORED_CHARS_MAX + 1)] };
    expect(() => chain.run(report('alpha', [found('x', { content })]))).toThrow(/shorter ignored paths/);
  });

  test('is refused before rules 10', () => {
    const chain = alone({ appVersion: SINCE_VERSION.rights - 1 });
    expect(chain.verdict(report('alpha', [holding('x')]))).toBe('LEDGER_RULES');
    expect(chain.verdict(report('alpha', [found('x')]))).toBe('DONE OK');
  });
});

describe('the snapshots of a found object', () => {
  const after = hashOf('after');

  test('are counted for each side, because an observer that was away lacks the earlier one', () => {
    const chain = alone();
    chain.run(report('alpha', [found('x', { snapshots: { before: null, after } })]));
    chain.run(report('beta', [found('x', { snapshots: { after } })]));
    expect(findingAt(chain, 1)?.snapshots).toEqual([
      { object: 0, side: 'before', body: null, by: ['alpha'] },
      { object: 0, side: 'after', body: after, by: ['alpha', 'beta'] },
    ]);
  });

  test('are refused before rules 10', () => {
    const chain = alone({ appVersion: SINCE_VERSION.rights - 1 });
    expect(chain.verdict(report('alpha', [found('x', { snapshots: { after } })]))).toBe('LEDGER_RULES');
  });
});
