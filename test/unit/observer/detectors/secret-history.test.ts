import { expect, test } from 'vitest';
import { confirmedEntries, hookEntryName, keyFingerprint, withKey } from '../../../../src/change/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import type { Finding } from '../../../../src/modules/findings/types.ts';
import { SecretHistory } from '../../../../src/observer/detectors/secret-history.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { opened, temporaryFolder } from '../../db/fixture.ts';

const { sha256 } = nativeBackend;
const keyOf = (letter: string): string => letter.repeat(40);

const entry = (letter: string, secret = 's'): JsonObject => ({
  name: hookEntryName('a'),
  failurePolicy: 'Fail',
  clientConfig: { url: withKey(`https://a.example/admit/${keyOf(secret)}`, keyOf(letter)) },
});
const single = (letter: string): JsonObject => ({ webhooks: [entry(letter)] });
const pair = (letter: string, secret?: string): JsonObject => ({ webhooks: confirmedEntries(entry(letter, secret)) });

type Step = JsonObject | readonly JsonObject[] | 'ratify';

/** What an observer finds after each step. It restarts before each. */
async function findings(steps: readonly Step[], { isInForce = true, exposed = [] as string[] } = {}): Promise<string> {
  const { local } = await opened(temporaryFolder());
  let latest: Finding | undefined;
  const results: string[] = [];
  for (const step of steps) {
    if (step === 'ratify') {
      latest = { id: (latest?.id ?? 0) + 1, state: 'RATIFIED' } as Finding;
      continue;
    }
    const fingerprints = exposed.map((letter) => keyFingerprint(keyOf(letter), sha256));
    const history = new SecretHistory({
      local,
      exposed: () => fingerprints,
      latest: () => latest,
      isInForce: () => isInForce,
      sha256,
    });
    const found = history.check('a', [step].flat() as JsonObject[]);
    results.push(found === undefined ? '-' : found.includes('confirming') ? 'single' : 'old');
  }
  return results.join(' ');
}

test.each<[string, readonly Step[], string]>([
  ['a gate of an earlier release is upgraded, and gets new secrets', [single(''), single(''), pair('a'), pair('b')], '- - - -'],
  ['an upgrade keeps the secret', [single(''), pair('')], '- -'],
  ['the gate goes back to one entry', [pair('a'), single('a'), single('b'), pair('b')], '- single single -'],
  ['the gate goes back to a replaced key', [pair('a'), pair('b'), pair('a'), pair('a'), pair('c'), pair('b')], '- - old old - old'],
  ['the gate loses its key', [pair('a'), pair('')], '- old'],
  ['a copy beside the gate has a replaced key', [pair('a'), pair('b'), [pair('b'), pair('a')], pair('b')], '- - old -'],
  ['the secret in the file is replaced', [pair(''), pair('a'), pair('', 't')], '- - -'],
  ['a vote accepts it once', [pair('a'), single(''), 'ratify', single(''), pair('b'), single('')], '- single - - single'],
])('P4: only going back is a finding: %s', async (_what, steps, expected) => {
  expect(await findings(steps)).toBe(expected);
}); // prettier-ignore

test('P4: a key that the node replaced before its upgrade counts as old, and the installed one does not', async () => {
  expect(await findings([pair('b'), pair('b'), pair('a')], { exposed: ['a', 'b'] })).toBe('- - old');
});

test('nothing is a finding under rules with which other observers may not know it', async () => {
  expect(await findings([pair('a'), single('')], { isInForce: false })).toBe('- -');
});
