import { appendFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startPlayground } from '../../../tools/playground/playground.ts';
import type { Store } from '../../../tools/playground/state.ts';
import { Committee } from '../harness/committee.ts';
import type { ClusterId, OrgId } from '../../../src/types/brand.ts';
import { CLUSTER_NAME } from '../../../tools/playground/paths.ts';
import { checkCoverage, checkStoreRefusals } from './checks.ts';
import { untilAnswered } from './client.ts';
import { FindingsCheck } from './findings.ts';
import { Journal } from './journal.ts';
import { planHistory, type Round } from './plan.ts';
import { playRound } from './round.ts';
import { AUTHOR, EXEMPT_USER, type Run } from './run.ts';

const CONTROLLER_ARGS = [
  '--horizontal-pod-autoscaler-sync-period=2s',
  // kwok 0.8.0 can stop renewing all Leases after a Node was recreated. Its nodes would then be lost each minute, which no act accounts for.
  '--node-monitor-grace-period=24h',
];

export interface History {
  readonly store: Store;
  readonly seed: number;
  readonly acts: number;
  /** One organisation costs far less CPU time, but its only node is never restarted. */
  readonly orgs: 1 | 4;
  /** Only these, with one object each. Default: all. */
  readonly kinds?: readonly string[];
  /** Only these, counted from 0. Default: all. */
  readonly rounds?: readonly number[] | undefined;
}

/**
 * Plays a history on a playground of its own, and returns what it counted. `log` gets events and failures as they happen.
 * @throws Error with all distinct failures, the acts on their objects, and the command that plays the history again.
 */
export async function playHistory(
  history: History,
  log: (line: string) => void = () => {},
): Promise<Journal['counts']> {
  const { store, orgs, kinds } = history;
  const rounds = roundsOf(history);
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-history-'));
  const cluster = { extraControllerArgs: CONTROLLER_ARGS };
  const playground = await startPlayground({ dir, store, orgs, controlPlane: 'full', cluster });
  const trace = (line: string) => appendFileSync(join(dir, 'acts.log'), `${new Date().toISOString()} ${line}\n`);
  const journal = new Journal(trace, log);
  const committee = new Committee(playground, undefined, {
    timeoutMs: 30_000,
    deliver: (send) => untilAnswered({ journal }, send),
  });
  const run: Run = {
    playground,
    committee,
    store,
    journal,
    voters: orgs === 1 ? [AUTHOR] : ['bob', 'carol'],
    bypasses: [],
    expectedRefusals: new Set(),
    written: new Set(),
    writtenAtMs: new Map(),
    isGoverned: false,
    enforcesTemplates: false,
    voting: Promise.resolve(),
  };
  try {
    // The store honours an exclusion only at the API server of the user's organisation.
    const org = playground.state.nodes[0]?.org as OrgId;
    const binding = { cluster: CLUSTER_NAME as ClusterId, user: EXEMPT_USER, org, member: null };
    await committee.decide([{ type: 'binding-put', binding, replaces: null }]);
    const findings = new FindingsCheck(run);
    for (const round of rounds) await playRound(run, round, findings);
    if (kinds === undefined) await checkCoverage(run);
  } catch (error) {
    journal.fail('the history ended early', '', (error as Error).stack ?? '');
  } finally {
    for (const { reason } of checkStoreRefusals(run)) {
      journal.count('refusedAsStale');
      log(`refused as stale: ${reason}`);
    }
    committee.close();
    await playground.stop();
    if (process.env['KEEP_PLAYGROUND'] === undefined) rmSync(dir, { recursive: true, force: true });
  }
  if (journal.failures.length > 0) throw new Error(reportOf(history, journal));
  return journal.counts;
}

function roundsOf({ seed, acts, kinds, rounds }: History): readonly Round[] {
  const all = planHistory(seed, acts, kinds);
  if (rounds?.some((index) => index >= all.length))
    throw new Error(`a history of ${acts} acts has only the rounds 0 to ${all.length - 1}`);
  return all.filter((_, index) => rounds?.includes(index) ?? true);
}

function reportOf({ store, seed, acts, orgs, kinds, rounds }: History, { failures, counts }: Journal): string {
  const selection = rounds === undefined ? '' : ` SOAK_HISTORIES_ROUNDS=${rounds.join(',')}`;
  const soak = `TEST_SEED=${seed} SOAK_HISTORIES_ACTS=${acts} SOAK_HISTORIES_STORES=${store} SOAK_HISTORIES_ORGS=${orgs}${selection} npm run soak -- histories`;
  return [
    `seed ${seed} on ${store}: ${failures.map(({ title }) => title).join('; ')}`,
    ...failures.map(({ title, count, examples }) => [`${title} (objects: ${count})`, ...examples].join('\n  ')),
    JSON.stringify(counts),
    `replay: KEEP_PLAYGROUND=1 ${kinds === undefined ? soak : 'npm run test:cluster -- histories'}`,
  ].join('\n\n');
}
