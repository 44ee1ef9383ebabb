import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { startPlayground, type Playground } from '../../../tools/playground/playground.ts';
import { startGate } from '../admission/subjects.ts';
import { untilIdle } from '../process-usage.ts';
import { timeOneChange, timeOtherCommands, timePeers, timeReports, timeWholeLog } from './commands.ts';
import { Company, createNamespace } from './company.ts';
import { printBeside, printBesideKubectl, printCircumstances, printRoundTrips } from './figures.ts';
import { History, UNGOVERNED } from './history.ts';
import { enrolCarol, proposeDeployments, timePage } from './page.ts';
import { timePeople } from './people.ts';
import { startRelay } from './relay.ts';
import { Stopwatch } from './stopwatch.ts';

const SCENARIOS = ['commands', 'far', 'page', 'people', 'reports', 'whole-log'] as const;
type Scenario = (typeof SCENARIOS)[number];

/** What size 1 has. */
const USUAL = { people: 10, namespaces: 5, releases: 200, open: 10, records: 2_000, inFile: 40, inLongReview: 20 };
/** Below this, there is no team of two, or no namespace for it. Above it, the file has more people than a company may. */
const [SIZE_MIN, SIZE_MAX] = [0.5, 12];

interface Options {
  readonly sizes: readonly number[];
  readonly rounds: number;
  readonly scenarios: readonly Scenario[];
  readonly commit: string | undefined;
}

/** The daily commands as whole processes, in one company that grows. A scenario that fails leaves the others their figures, and fails the run. */
export async function benchDaily(args: readonly string[]): Promise<void> {
  const options = optionsOf(args);
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-bench-'));
  const failures: unknown[] = [];
  const attempt: Attempt = (work) =>
    work().catch((error: unknown) => {
      say(String(error));
      failures.push(error);
    });
  const playground = await startPlayground({ dir: join(dir, 'company'), company: {}, page: true, onProgress: say });
  try {
    await createNamespace(playground, UNGOVERNED);
    const company = await Company.of(playground);
    const { commit, rounds } = options;
    if (commit !== undefined) await attempt(() => besideCommit(playground, commit, rounds, dir));
    await atEachSize(company, options, attempt);
  } finally {
    await playground.stop();
    rmSync(dir, { recursive: true, force: true });
  }
  if (failures.length > 0) throw new AggregateError(failures, 'some figures are missing');
}

type Attempt = (work: () => Promise<void>) => Promise<void>;

function optionsOf(args: readonly string[]): Options {
  const { values } = parseArgs({
    args: [...args],
    options: {
      size: { type: 'string', multiple: true, default: ['1', '10'] },
      rounds: { type: 'string', default: '3' },
      scenario: { type: 'string', multiple: true, default: [...SCENARIOS] },
      commit: { type: 'string' },
    },
  });
  const [sizes, rounds] = [values.size.map(Number), Number(values.rounds)];
  if (!sizes.every((size, i) => size >= SIZE_MIN && size <= SIZE_MAX && size >= (sizes[i - 1] ?? 0) + SIZE_MIN))
    throw new Error(`--size must be from ${SIZE_MIN} to ${SIZE_MAX}, and at least ${SIZE_MIN} above the one before`);
  if (!(rounds >= 1)) throw new Error('--rounds must be at least 1');
  const scenarios = SCENARIOS.filter((name) => values.scenario.includes(name));
  if (scenarios.length < new Set(values.scenario).size) throw new Error(`known scenarios: ${SCENARIOS.join(', ')}`);
  return { sizes, rounds, scenarios, commit: values.commit };
}

function say(line: string): void {
  process.stderr.write(`${Math.round(process.uptime())} s: ${line}\n`);
}

/** The stopwatches take turns, after one round that fills their caches. */
async function timeInTurns(watches: readonly Stopwatch[], rounds: number): Promise<void> {
  for (let round = 0; round <= rounds; round += 1)
    for (const watch of watches) {
      await timePeers(watch);
      await timeOneChange(watch);
      if (round === 0) watch.reset();
    }
}

/** Both companies are new, because an earlier commit may know neither teams nor passkeys. */
async function besideCommit(ours: Playground, commit: string, rounds: number, dir: string): Promise<void> {
  say(`starting the playground of ${commit}`);
  const earlier = await startGate(mkdtempSync(join(dir, 'commit-')), 'api', { profile: 'default', commit });
  try {
    const theirs = earlier.playground as Playground;
    await createNamespace(theirs, UNGOVERNED);
    const [before, after] = [new Stopwatch(`new company at ${commit}`, theirs), new Stopwatch('new company', ours)];
    await timeInTurns([before, after], rounds);
    printBesideKubectl(before);
    printBeside(after, before);
  } finally {
    await earlier.stop();
  }
}

async function fromFarAway(playground: Playground, label: string, rounds: number): Promise<void> {
  say(`${label}: through the relay`);
  const relay = await startRelay(playground);
  try {
    const [near, far] = [new Stopwatch(label, playground), new Stopwatch(`${label}, far away`, playground, relay.env)];
    await timeInTurns([near, far], rounds);
    printRoundTrips(far, near);
  } finally {
    relay.close();
  }
}

async function atEachSize(company: Company, { sizes, rounds, scenarios }: Options, attempt: Attempt): Promise<void> {
  const { playground } = company;
  const [history, browser] = [new History(company), await enrolCarol(company)];
  const run = async (name: Scenario, work: () => Promise<void>): Promise<void> => {
    if (scenarios.includes(name)) await attempt(work);
  };
  let smallest: Stopwatch | undefined;
  for (const size of sizes) {
    const watch = new Stopwatch(`size ${size}`, playground);
    await grow(company, history, size);
    let longId = 0;
    await run('page', async () => {
      longId = await proposeDeployments(company, Math.round(USUAL.inLongReview * size));
    });
    await untilIdle(playground.state.nodes.flatMap(({ process }) => process?.pid ?? []));
    await printCircumstances(watch.label, company);
    // At the first size, round 0 fills the caches.
    for (let round = smallest === undefined ? 0 : 1; round <= rounds; round += 1) {
      say(`${watch.label}: round ${round}`);
      await timePeers(watch);
      await run('commands', () => timeOneChange(watch).then(() => timeOtherCommands(watch)));
      await run('page', () => timePage(watch, company, browser, longId));
      await run('people', () => timePeople(watch, Math.round(USUAL.inFile * size)));
      await run('reports', () => timeReports(watch));
      if (round === 0) watch.reset();
    }
    say(`${watch.label}: the whole log`);
    await run('whole-log', () => timeWholeLog(watch));
    smallest ??= watch;
    printBesideKubectl(watch);
    printBeside(watch, smallest);
  }
  await run('far', () => fromFarAway(playground, `size ${sizes.at(-1)}`, rounds));
}

async function grow(company: Company, history: History, size: number): Promise<void> {
  const scaled = (what: keyof typeof USUAL): number => {
    const count = Math.round(USUAL[what] * size);
    say(`size ${size}: ${count} ${what}`);
    return count;
  };
  await company.hire(scaled('people'));
  await company.govern(scaled('namespaces'));
  await history.release(scaled('releases'));
  await history.leaveOpen(scaled('open'));
  await history.record(scaled('records'));
}
