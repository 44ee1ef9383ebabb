import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { print, quantile } from '../figure.ts';
import { footprintOf, memoryOf } from './footprint.ts';
import { enableCounters } from './node-usage.ts';
import { createConfigMaps, scenarios, type Scenario, type Values } from './scenarios.ts';
import {
  startGate,
  startLarge,
  startPeer,
  startReplicas,
  startWithoutWebhook,
  type Gate,
  type Subject,
} from './subjects.ts';
import { addedTimes, webhookTimes } from './webhook-metrics.ts';

const WARM_UP_CLIENTS = 16;
const PROFILES: readonly Gate['profile'][] = ['default', 'witnessed', 'single'];
/** Variants of the default installation, which is their peer. */
const VARIANTS = Object.entries({ replicas: startReplicas, large: startLarge });

/**
 * What changes cost through a real API server: without a webhook, with one that does nothing (the peer), and through the gate. The peer of four replicas
 * is one node, and that of 200 governed namespaces is one.
 */
export async function benchAdmission(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      scenario: { type: 'string', multiple: true, default: Object.keys(scenarios) },
      profile: {
        type: 'string',
        multiple: true,
        default: ['default', 'replicas', 'large', 'witnessed', 'single', 'none'],
      },
      commit: { type: 'string', multiple: true, default: [] },
      rounds: { type: 'string' },
      'warm-up': { type: 'string', default: '2000' },
      counts: { type: 'boolean', default: false },
    },
  });
  const root = mkdtempSync(join(tmpdir(), 'kubectl-chain-bench-'));
  if (values.counts) enableCounters(root);
  const profiles = new Set(values.profile);
  const variants = VARIANTS.filter(([name]) => profiles.has(name));
  if (variants.length > 0) profiles.add('default');
  // The commits of one gate run side by side.
  const groups = PROFILES.filter((profile) => profiles.has(profile)).map((profile) =>
    [...values.commit, undefined].map(
      (commit): typeof startPeer =>
        (dir, controlPlane) =>
          startGate(dir, controlPlane, { profile, commit }),
    ),
  );
  if (profiles.has('none')) groups.push([startWithoutWebhook]);

  for (const controlPlane of ['api', 'full'] as const) {
    const wanted = Object.entries(scenarios).filter(
      ([name, scenario]) => values.scenario.includes(name) && scenario.controlPlane === controlPlane,
    );
    if (wanted.length === 0) continue;
    const footprints = new Map<Subject, Values>();
    const startWarm = async (start: typeof startPeer): Promise<Subject> => {
      const subject = await start(mkdtempSync(join(root, 'subject-')), controlPlane);
      process.stderr.write(`${subject.name}: warming up\n`);
      const creates = Number(values['warm-up']);
      const warmUp = () => createConfigMaps(subject.cluster, 'warm-up', WARM_UP_CLIENTS, creates);
      if (subject.playground === undefined) await warmUp();
      else footprints.set(subject, await footprintOf(subject.playground, creates, warmUp));
      return subject;
    };
    const compareAll = async (subjects: readonly Subject[], peer: Subject): Promise<void> => {
      for (const [name, scenario] of wanted)
        await compare(subjects, peer, name, { ...scenario, rounds: Number(values.rounds ?? scenario.rounds) });
    };
    const peer = await startWarm(startPeer);
    for (const starts of groups) {
      const subjects: Subject[] = [];
      for (const start of starts) subjects.push(await startWarm(start));
      if (values.profile.length > variants.length) await compareAll(subjects, peer);
      // A variant starts only now, so that its idle work is in no other figure.
      const usual = subjects.find(({ name }) => name === 'default');
      for (const [, start] of variants) {
        if (usual === undefined) break;
        const variant = await startWarm(start);
        const footprint = (subject: Subject): Values[] => [footprints.get(subject) ?? {}];
        printBeside(variant, footprint(variant), usual, footprint(usual), 'after the warm-up');
        await compareAll([variant], usual);
        await variant.stop();
      }
      for (const subject of subjects) await subject.stop();
    }
    await peer.stop();
  }
  // After a failure the logs stay, and the processes end with this one.
  rmSync(root, { recursive: true });
}

/** All take turns, so that whatever else happens on the machine hits each. Prints the medians of the rounds. */
async function compare(subjects: readonly Subject[], peer: Subject, name: string, scenario: Scenario): Promise<void> {
  const ofPeer: Values[] = [];
  const ofSubjects = new Map(subjects.map((subject): [Subject, Values[]] => [subject, []]));
  for (let round = 1; round <= scenario.rounds; round += 1) {
    process.stderr.write(`${name}, round ${round}\n`);
    ofPeer.push(await measure(peer, scenario));
    for (const [subject, runs] of ofSubjects) runs.push(await measure(subject, scenario));
  }
  for (const [subject, runs] of ofSubjects) printBeside(subject, runs, peer, ofPeer, name);
  // The working tree comes last, after the commits.
  const [tree, ...commits] = [...ofSubjects].toReversed();
  if (tree !== undefined) for (const commit of commits) printBeside(...tree, ...commit, name);
}

function printBeside(
  subject: Subject,
  ofSubject: readonly Values[],
  peer: Subject,
  ofPeer: readonly Values[],
  name: string,
): void {
  const printMedians = (of: string, runs: readonly Values[], peerRuns: readonly Values[]): void => {
    for (const [metric, { unit }] of Object.entries(runs[0] ?? {})) {
      const value = median(runs, metric);
      const ratio = value / median(peerRuns, peer.playground === undefined ? idleMetric(metric) : metric);
      const ratioTo = Number.isFinite(ratio) ? { ratioTo: { subject: peer.name, ratio } } : {};
      print({ bench: 'admission', subject: of, metric: `${metric}, ${name}`, value, unit, ...ratioTo });
    }
  };
  printMedians(`${peer.name} beside ${subject.name}`, ofPeer, []);
  printMedians(subject.name, ofSubject, ofPeer);
}

let runCount = 0;

/** One run, with what the API server counted in it. */
async function measure(subject: Subject, scenario: Scenario): Promise<Values> {
  const before = await webhookTimes(subject.cluster);
  const measured = await scenario.run(subject, `run-${(runCount += 1)}`);
  const values = { ...measured, ...(subject.playground && memoryOf(subject.playground)) };
  for (const [webhook, { calls, seconds }] of addedTimes(before, await webhookTimes(subject.cluster))) {
    values[`API server's mean for ${webhook}`] = { value: (seconds * 1_000) / calls, unit: 'ms' };
    values[`calls of ${webhook}`] = { value: calls, unit: '1' };
  }
  return values;
}

function median(rounds: readonly Values[], metric: string): number {
  const found = rounds.flatMap((values) => values[metric]?.value ?? []);
  return found.length === 0 ? Number.NaN : quantile(found, 0.5);
}

/** The API server's time for one of our webhooks is compared with its time for the one that does nothing. */
function idleMetric(metric: string): string {
  return metric.replace(/^API server's mean for .*$/, "API server's mean for idle.bench.kubectl-chain.dev");
}
