/** The README's installation with four replicas, as a release left it. Bob's commands use only his stored home directory. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { APP_VERSION_NEWEST } from '../../src/ledger/index.ts';
import { expectFsckPasses, expectRecords, status, WAIT } from './checks.ts';
import { StoredState } from './state.ts';

const PROPOSAL = { executed: '1', rejected: '2', unused: '3', open: '4' };
const PAUSE_MS = 60_000;

/**
 * No proposal stays open for more than 30 days, but a stored state must work forever. So this process and the nodes that
 * it starts go back to a minute after the last record.
 */
function turnClocksBack(state: StoredState): void {
  const lastMs = Math.max(...state.expected('audit').map(({ time }) => Date.parse(String(time))));
  const { now } = Date;
  const offsetMs = lastMs + PAUSE_MS - now();
  const clock = vi.spyOn(Date, 'now').mockImplementation(() => now() + offsetMs);
  const preload = `const { now } = Date; Date.now = () => now() + ${offsetMs};`;
  vi.stubEnv('NODE_OPTIONS', `--import=data:text/javascript,${encodeURIComponent(preload)}`);
  onTestFinished(() => {
    clock.mockRestore();
    vi.unstubAllEnvs();
  });
}

async function expectOfEveryReplica(state: StoredState, expected: object): Promise<void> {
  await expect
    .poll(async () => (await status(state)).replicas?.items, WAIT)
    .toMatchObject(state.configs.map(() => expected));
}

async function expectBobReadsHistory(state: StoredState): Promise<void> {
  const history = await state.outputAtHome('audit', 'configmap/prices', '--namespace=shop', '-o=json');
  expect(JSON.parse(history)).toMatchObject({
    provenComplete: true,
    items: [
      { actor: 'mallory', decision: 'REFUSED' },
      { actor: 'bob', decision: 'ADMITTED' },
      { actor: 'bob', decision: 'REFUSED' },
    ],
  });
  expect(await state.outputAtHome('show', `proposal/${PROPOSAL.executed}`)).toContain('tea: "3"');
}

test.each(['fb6b2fdd'])(
  'P9: the company of release %s finishes its open vote, and moves to the newest rules',
  (release) =>
    StoredState.use(`${release}-company`, async (state) => {
      const progressOf = (id: string) => state.outputAtHome('proposals', id, '-o=jsonpath={.state} {.execution}');
      turnClocksBack(state);
      await expectFsckPasses(state);
      await state.start();
      await expectOfEveryReplica(state, { state: 'ready' });
      await expectRecords(state);
      await expectBobReadsHistory(state);
      expect(JSON.parse(await state.outputAtHome('proposals', '-o=json'))).toMatchObject({
        items: state.expected('proposals'),
      });

      await state.outputAtHome('approve', PROPOSAL.open, '--yes');
      expect(await progressOf(PROPOSAL.open)).toBe('APPROVED READY');

      const [upgrade = ''] = (await state.output('propose', 'upgrade', '--key=alice', '--yes')).split(' ');
      await state.output('approve', upgrade, '--key=alice', '--yes');
      await state.outputAtHome('approve', upgrade, '--yes');
      await state.outputAtHome('wait', upgrade, '--for=executed', '--timeout=60s');
      expect((await status(state)).appVersion).toBe(APP_VERSION_NEWEST);
      await expectOfEveryReplica(state, { state: 'ready', rules: { inForce: APP_VERSION_NEWEST } });

      await expectRecords(state);
      await expectBobReadsHistory(state);
      expect(await progressOf(PROPOSAL.unused)).toBe('APPROVED READY');
      expect(await progressOf(PROPOSAL.rejected)).toMatch(/^REJECTED/);
    }),
);
