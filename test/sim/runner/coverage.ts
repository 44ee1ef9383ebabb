import type { SimResult } from '../world/world.ts';

/**
 * Minimum activity of a hundred mixed runs: a third of the observed numbers. If the simulator stops testing something, the test and the command
 * notice it here (for other numbers of runs in proportion, from twenty on).
 */
const coverageMin: Readonly<Record<string, number>> = {
  L11: 2500,
  L16: 30,
  L18: 500,
  L22: 1800,
  L28: 120,
  L34: 500,
  L36: 1600,
  L44: 400,
  L47: 150,
  L49: 1600,
  L55: 60,
  L57: 300,
  L61: 350,
  L65: 70,
  'round>3': 150,
  'pol-reproposal': 80,
  'late-polka': 50,
  resume: 220,
  reserved: 2000,
  forgotten: 250,
  forgetful: 300,
  sync: 100,
  synced: 120,
  'catch-up': 2000,
  repeat: 400,
  equivocation: 300,
  evidence: 300,
  'proposer-down': 300,
  'nil-precommits': 700,
  'buffered-delivered': 200,
  acknowledged: 700,
  'set-change': 30,
  'set-join': 12,
  'set-remove': 3,
  'set-replace': 10,
  'evidence-on-chain': 250,
  'torn-log': 6,
  'damaged-log': 7,
  'missing-log': 7,
  observing: 14,
  'fork-halt': 65,
  'old-polka-refused': 3,
};

const faultsMin: Readonly<Record<string, number>> = {
  weather: 120,
  delay: 5000,
  drop: 2000,
  duplicate: 2500,
  reorder: 7000,
  'lost-topic': 700,
  // With a director and without faults, no connection is cut.
  cut: 1000,
  partition: 60,
  'one-way-cut': 60,
  flapping: 8,
  'slow-link': 40,
  unconnected: 1200,
  crash: 65,
  'crash-all': 20,
  'crash-at-effect': 80,
  stop: 20,
  pause: 40,
  'clock-jump': 40,
  'clock-drift': 18,
  'slow-disk': 35,
  'failing-sync': 22,
  'full-disk': 20,
  'process-ended': 25,
  'unsynced-lost': 70,
  'byzantine-act': 700,
  'byzantine-invalid-block': 70,
  'byzantine-lie-blocks': 25,
  directed: 50,
  'directed-to-its-end': 12,
  starved: 10,
  'directed-crash': 10,
  'held-back': 2500,
  busy: 3,
  frozen: 8,
  'failing-commit': 11,
  'slow-cpu': 10,
  'bit-flip': 12,
  'log-deleted': 7,
  'file-deleted': 7,
  'file-truncated': 6,
  'byzantine-reconnecting': 3,
  'long-dead': 3,
  'state-fetched': 3,
};

/** For committees of several sizes, and drawn rules: with one faulty node of four, or with pinned rules, hardly any run reaches these. */
const mixedMin: Readonly<Record<string, number>> = {
  upgraded: 8,
  'upgraded-in-storm': 5,
  receipted: 240,
  unlock: 3,
  'byzantine-lie-handover': 20,
  'byzantine-leaver': 30,
};

const runsMin = 20;

export function total(results: readonly SimResult[], of: 'coverage' | 'faults'): Record<string, number> {
  const sum: Record<string, number> = {};
  for (const result of results)
    for (const [key, count] of Object.entries(result[of])) sum[key] = (sum[key] ?? 0) + count;
  return sum;
}

/** Everything below its minimum, as "kind: seen of needed"; empty if there are too few runs for a result. */
export function shortOfCoverage(results: readonly SimResult[], isMixed = false): readonly string[] {
  if (results.length < runsMin) return [];
  const share = results.length / 100;
  const [coverage, faults] = [total(results, 'coverage'), total(results, 'faults')];
  const mixed = isMixed ? [[{ ...coverage, ...faults }, mixedMin] as const] : [];
  return [[coverage, coverageMin] as const, [faults, faultsMin] as const, ...mixed].flatMap(([seen, min]) =>
    Object.entries(min)
      .filter(([kind, needed]) => (seen[kind] ?? 0) < Math.floor(needed * share))
      .map(([kind, needed]) => `${kind}: ${seen[kind] ?? 0} of ${Math.floor(needed * share)}`),
  );
}
