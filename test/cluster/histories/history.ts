import { appendFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startPlayground } from '../../../tools/playground/playground.ts';
import type { Store } from '../../../tools/playground/state.ts';
import { Committee } from '../harness/committee.ts';
import type { ClusterId, OrgId } from '../../../src/types/brand.ts';
import { CLUSTER_NAME } from '../../../tools/playground/paths.ts';
import { checkCoverage, checkStoreRefusals } from './checks.ts';
import { FindingsCheck } from './findings.ts';
import { Journal } from './journal.ts';
import { planHistory } from './plan.ts';
import { playRound } from './round.ts';
import { EXEMPT_USER, type Run } from './run.ts';

export interface History {
  readonly store: Store;
  readonly seed: number;
  readonly acts: number;
}

/**
 * Plays a history on a playground of its own, and returns what it counted. `log` gets events and failures as they happen.
 * @throws Error with all distinct failures, the acts on their objects, and the command that plays the history again.
 */
export async function playHistory(
  history: History,
  log: (line: string) => void = () => {},
): Promise<Journal['counts']> {
  const { store, seed, acts } = history;
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-history-'));
  const cluster = { extraControllerArgs: ['--horizontal-pod-autoscaler-sync-period=2s'] };
  const playground = await startPlayground({ dir, store, controlPlane: 'full', cluster });
  const committee = new Committee(playground);
  const trace = (line: string) => appendFileSync(join(dir, 'acts.log'), `${new Date().toISOString()} ${line}\n`);
  const journal = new Journal(trace, log);
  const run: Run = {
    playground,
    committee,
    store,
    journal,
    bypasses: [],
    written: new Set(),
    isGoverned: false,
    voting: Promise.resolve(),
  };
  try {
    // The store honours an exclusion only at the API server of the user's organisation.
    const org = playground.state.nodes[0]?.org as OrgId;
    const binding = { cluster: CLUSTER_NAME as ClusterId, user: EXEMPT_USER, org, member: null };
    await committee.decide([{ type: 'binding-put', binding, replaces: null }]);
    const findings = new FindingsCheck(run);
    for (const round of planHistory(seed, acts)) await playRound(run, round, findings);
    await checkCoverage(run);
  } catch (error) {
    journal.fail('the history ended early', '', (error as Error).stack ?? '');
  } finally {
    checkStoreRefusals(run);
    committee.close();
    await playground.stop();
    if (process.env['KEEP_PLAYGROUND'] === undefined) rmSync(dir, { recursive: true, force: true });
  }
  if (journal.failures.length > 0) throw new Error(reportOf(history, journal));
  return journal.counts;
}

function reportOf({ store, seed, acts }: History, { failures, counts }: Journal): string {
  return [
    `seed ${seed} on ${store}: ${failures.map(({ title }) => title).join('; ')}`,
    ...failures.map(({ title, count, examples }) => [`${title} (objects: ${count})`, ...examples].join('\n  ')),
    JSON.stringify(counts),
    `replay: KEEP_PLAYGROUND=1 TEST_SEED=${seed} SOAK_HISTORIES_ACTS=${acts} SOAK_HISTORIES_STORES=${store} npm run soak -- histories`,
  ].join('\n\n');
}
