import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { HOUR_MS, MINUTE_MS, type Recorder, type Scene } from '../recorder.ts';

/** A brake begins and stops an approved change. One proposal passes it, and a vote shortens it. */
function plannedBrake(chain: Recorder): void {
  const [stopped, passing] = [chain.change(), chain.change()];
  const times = { fromMs: chain.nowMs + 5 * MINUTE_MS, untilMs: chain.nowMs + HOUR_MS };
  chain.decide({ type: 'brake-plan', clusters: ['*'], match: [{}], reason: 'the sale', ...times });
  const brake = chain.document<{ id: number }[]>('planned-brakes')[0]!.id;
  chain.approve(chain.request(stopped).proposal);
  chain.pass(6 * MINUTE_MS);
  chain.request(stopped, 'REFUSED');
  chain.must(chain.propose('alpha', [passing], { body: { terms: { passesBrakes: [brake] } } }));
  const id = chain.approve(chain.newest);
  chain.request(passing, 'REFUSED');
  chain.send(chain.ballot('delta', id));
  chain.request(passing, 'ADMITTED');
  chain.decide({ type: 'brake-end', brake, untilMs: chain.nowMs + 5 * MINUTE_MS });
  chain.pass(6 * MINUTE_MS);
  chain.request(stopped, 'ADMITTED');
}

/** A brake holds in its periods only. Votes skip a running period and a coming one, and then end the rest. */
function weeklyBrake(chain: Recorder): void {
  const startMs = chain.nowMs;
  const at = (minutes: number): number => startMs + minutes * MINUTE_MS;
  const periods = [5, 15, 25, 35, 45].map((minutes) => [at(minutes), at(minutes + 5)] as const);
  // The chain does not read the rule.
  const weekly = { periods, rule: 'Fri 16:00 to Mon 08:00', timeZone: 'Europe/Berlin' };
  chain.decide({
    type: 'brake-plan',
    clusters: ['*'],
    match: [{}],
    reason: 'weekends',
    fromMs: at(5),
    untilMs: at(50),
    weekly,
  });
  const brake = chain.document<{ id: number }[]>('planned-brakes')[0]!.id;
  const approvedAt = (minutes: number) => {
    chain.pass(at(minutes) - chain.nowMs);
    const change = chain.change();
    chain.approve(chain.request(change).proposal);
    return change;
  };
  chain.request(approvedAt(1), 'ADMITTED');
  const first = approvedAt(6);
  chain.request(first, 'REFUSED');
  chain.pass(at(11) - chain.nowMs);
  chain.request(first, 'ADMITTED');
  const second = approvedAt(16);
  chain.request(second, 'REFUSED');
  for (const [untilMs, resumesMs] of periods.slice(1, 3))
    chain.decide({ type: 'brake-end', brake, untilMs, resumesMs });
  chain.request(second, 'ADMITTED');
  chain.request(approvedAt(26), 'ADMITTED');
  const last = approvedAt(36);
  chain.request(last, 'REFUSED');
  chain.decide({ type: 'brake-end', brake, untilMs: 0 });
  chain.request(last, 'ADMITTED');
}

export const PLANNED_BRAKES: readonly Scene[] = [
  { name: 'a planned brake', since: SINCE_VERSION.plannedBrakes, play: plannedBrake },
  { name: 'a weekly brake', since: SINCE_VERSION.weeklyBrakes, play: weeklyBrake },
];
