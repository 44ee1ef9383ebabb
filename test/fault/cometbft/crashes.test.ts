import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Crashes } from './crashes.ts';
import { WAIT_MS } from './processes.ts';

const TIMEOUT_MS = 300_000;

let crashes: Crashes;

beforeAll(async () => {
  crashes = await Crashes.found();
  await crashes.start();
}, TIMEOUT_MS);

afterAll(() => crashes.committee.close(), TIMEOUT_MS);

describe('P3, P7, P8: a validator on CometBFT', { timeout: TIMEOUT_MS }, () => {
  it('goes on after every CometBFT was killed within its first block', async () => {
    for (const { run } of crashes.committee.nodes)
      await expect.poll(() => run.logText, { timeout: WAIT_MS }).toContain('interrupted in its first block');
  });

  it('says that its program is missing, follows the chain, and signs again when the program is back', () =>
    crashes.replaceProgram(null, 'there is no executable file'));

  it('does not vote again in an open height after its data folder was lost', () => crashes.lose('its data folder'));

  it.each([
    'kill node after processProposal',
    'kill cometbft after prepareProposal',
    'kill both before commit',
  ] as const)('votes again in a height that needs it: %s', (point) => crashes.kill(point));

  it('has then lost no record, has the same blocks as the others, and nobody has seen a second signature', async () => {
    await crashes.expectNoHarm();
  });
});
