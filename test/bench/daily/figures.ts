/** Prints the medians of stopwatches. */
import { loadavg } from 'node:os';
import { proposalIds } from '../../../src/review/proposal/proposal.ts';
import { print, type Figure } from '../figure.ts';
import { peerOf } from './commands.ts';
import type { Company } from './company.ts';
import { DELAY_MS } from './relay.ts';
import { UNITS, type Metric, type Stopwatch } from './stopwatch.ts';

const bench = 'daily';
const METRICS = Object.keys(UNITS) as readonly Metric[];

/** Without a ratio if the other has no such figure, or 0. */
function printMedian(watch: Stopwatch, subject: string, metric: Metric, other: string, otherValue = 0): void {
  const value = watch.median(subject, metric) ?? 0;
  const figure: Figure = { bench, subject, metric: `${watch.label}: ${metric}`, value, unit: UNITS[metric] };
  print(otherValue > 0 ? { ...figure, ratioTo: { subject: other, ratio: value / otherValue } } : figure);
}

export function printBesideKubectl(watch: Stopwatch): void {
  for (const subject of watch.subjects)
    for (const metric of ['time', 'CPU time'] as const)
      printMedian(watch, subject, metric, peerOf(subject), watch.median(peerOf(subject), metric));
}

/** Each step as a ratio to the same step of `other`. */
export function printBeside(watch: Stopwatch, other: Stopwatch): void {
  for (const subject of watch.subjects)
    for (const metric of METRICS) printMedian(watch, subject, metric, other.label, other.median(subject, metric));
}

/** What a step takes longer through the relay, it spends on round trips that wait for each other. */
export function printRoundTrips(far: Stopwatch, near: Stopwatch): void {
  for (const subject of far.subjects) {
    const [farMs = 0, nearMs = 0] = [far.median(subject, 'time'), near.median(subject, 'time')];
    printMedian(far, subject, 'time', peerOf(subject), far.median(peerOf(subject), 'time'));
    const value = (farMs - nearMs) / (2 * DELAY_MS);
    print({ bench, subject, metric: `${far.label}: round trips in a row`, value, unit: 'round trips' });
  }
}

export async function printCircumstances(label: string, { committee, teams, workplaces }: Company): Promise<void> {
  const { last, live } = await proposalIds(committee.reader);
  const counts = {
    people: committee.people.length,
    teams: teams.length,
    'governed namespaces': workplaces.length,
    proposals: last,
    'live proposals': live.length,
    'leaves of the log': (await committee.head()).state.logSize,
  };
  for (const [unit, value] of Object.entries(counts))
    print({ bench, subject: 'company', metric: `${label}: ${unit}`, value, unit });
  const [value = 0] = loadavg();
  print({ bench, subject: 'machine', metric: `${label}: load of the last minute`, value, unit: 'processes' });
}
