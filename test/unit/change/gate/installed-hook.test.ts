import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { installedHook, webhookConfiguration } from '../../../../src/change/index.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { GateScope } from '../../../../src/types/zone.ts';
import { randomSelectors, zoneFor } from '../../governance/random-policies.ts';

const entriesFor = ({ zone, namespaces }: GateScope): readonly JsonObject[] =>
  webhookConfiguration({
    name: 'kubectl-chain',
    hooks: [{ name: 'east', url: 'https://east.example/admit', caBundle: 'AAAA' }],
    exclusions: { namespaces },
    zone,
  }).webhooks ?? [];
const closing = (...namespaces: readonly string[]): GateScope => ({ zone: zoneFor({ namespaces }) });
const selecting = (...namespaces: readonly string[]): GateScope => ({ namespaces });

/** Whether the entries count as the one that the chain expects since the first installation. */
function isAccepted(entries: readonly JsonObject[], confirmed: GateScope, required = confirmed): boolean {
  const first = required.namespaces === undefined ? {} : selecting('a');
  const hook = installedHook(entries, 'east', { first, confirmed, required }, []);
  return JSON.stringify(hook?.entry) === JSON.stringify(entriesFor(first)[0]);
}

test('every zone is read back from its entries', async () => {
  await fc.assert(
    fc.property(randomSelectors, (selectors) => {
      const scope = { zone: zoneFor(...selectors) };
      const hook = installedHook(entriesFor(scope), 'east', { first: {}, confirmed: scope, required: scope }, []);
      expect(hook).toEqual({ entry: entriesFor({})[0], scope });
    }),
  );
});

test.each<[string, boolean, installed: GateScope, confirmed: GateScope, required: GateScope]>([
  ['widened before the vote', true, closing('a', 'b'), closing('a'), closing('a')],
  ['not yet widened after the vote', true, closing('a'), closing('a'), closing('a', 'b')],
  ['narrowed after the vote', true, closing('a'), closing('a', 'b'), closing('a')],
  ['narrowed without a vote', false, closing('a'), closing('a', 'b'), closing('a', 'b')],
  ['narrowed while a wider policy waits', false, closing('c'), closing('a'), closing('a*')],
  ['emptied while an overlapping policy waits', false, closing('c'), closing('prod-*'), closing('*-eu')],
  ['closed everywhere', true, {}, closing('a'), closing('a')],
  ['opened after the vote for governed', true, closing('a'), {}, closing('a')],
  ['opened further than that vote allows', false, closing('b'), {}, closing('a')],
  ['opened without that vote', false, closing('*'), {}, {}],
  ['not yet closed after the vote for all', true, closing('a'), closing('a'), {}],
  ['extended after the vote', true, selecting('a', 'b'), selecting('a'), selecting('a', 'b')],
  ['not yet extended', true, selecting('a'), selecting('a'), selecting('a', 'b')],
  ['extended without a vote', false, selecting('a', 'b'), selecting('a'), selecting('a')],
  ['put back to its first namespaces', false, selecting('a'), selecting('a', 'b'), selecting('a', 'b')],
])('P4 a gate that is %s is accepted: %s', (_how, expected, installed, confirmed, required) => {
  expect(isAccepted(entriesFor(installed), confirmed, required)).toBe(expected);
});

test.each([
  ['a larger recovery set', 'chain|kube-system', 'chain|kube-system|shop'],
  ['a recovery set with a regular expression', 'chain|kube-system', 'chain|kube-system|....'],
  ['a condition that is always false', '.exists(k,', '.exists(k, false && '],
  ['an open entry at another address', 'admit/open', 'other/open'],
  ['an open entry that hardly waits', '"timeoutSeconds":3', '"timeoutSeconds":1'],
  ['no open entry', 'east.open.', 'west.open.'],
  ['a closed entry that fails open', '"Fail"', '"Ignore"'],
])('P4 a gate with %s is not accepted', (_what, text, replacement) => {
  const edited = JSON.stringify(entriesFor(closing('shop'))).replaceAll(text, replacement);
  expect(isAccepted(JSON.parse(edited) as JsonObject[], closing('shop'))).toBe(false);
});
