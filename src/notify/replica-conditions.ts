import { fault } from '../client/problems/problem.ts';
import { command, named, say, type Text } from '../text/sentence.ts';
import { replicaNumber } from '../governance/replicas.ts';
import { quorumOf } from '../math/quorum.ts';
import type { ValidatorId } from '../types/brand.ts';
import type { Validator } from '../types/chain.ts';
import { conditionOf, type Condition } from './conditions.ts';

/** An upgrade takes each replica away for seconds, or for a minute or two if its pod moves or pulls an image. */
const LOST_AFTER_MS = 5 * 60_000;
const WATCH_EVERY_MS = 2_000;
/** Each replica has its own volume and clock. Everything else is the same for all. */
const OWN_KINDS = ['volume', 'clock'];

type Replica = Pick<Validator, 'id' | 'org'>;

const kindOf = ({ subject }: Condition): string => subject.split('/', 1)[0] ?? '';

/** What a replica reports to the one on duty. `halted` is its reason, or null. */
export function conditionsOfReplica(
  self: Replica,
  conditions: readonly Condition[],
  halted: string | null,
): readonly Condition[] {
  const replica = replicaNumber(self);
  const own = (condition: Condition): Condition => ({
    ...condition,
    subject: `${condition.subject}/${replica}`,
    text: `replica ${replica}: ${condition.text}`,
    data: { ...condition.data, replica },
  });
  return [
    ...conditions.map((condition) => (OWN_KINDS.includes(kindOf(condition)) ? own(condition) : condition)),
    ...(halted === null ? [] : [aboutReplica(self, 'halted', say`has halted, and no longer signs: ${halted}`)]),
  ];
}

/**
 * Each subject once, from the reports of the replicas that have answered. A backup of any replica restores them all, so one is overdue only if all say
 * so that are not lost: the one that is restarting may be the one that knows of a recent backup.
 */
export function mergedConditions(
  reports: readonly (readonly Condition[])[],
  lost: readonly Condition[],
  replicas: number,
): readonly Condition[] {
  const isIn = (report: readonly Condition[], { subject }: Condition): boolean =>
    report.some((one) => one.subject === subject);
  const isComplete = reports.length + lost.length >= replicas;
  return [...reports.flat(), ...lost]
    .filter((condition, index, all) => !isIn(all.slice(0, index), condition))
    .filter(
      (condition) =>
        kindOf(condition) !== 'backup' || (isComplete && reports.every((report) => isIn(report, condition))),
    );
}

interface Deps {
  readonly self: Replica;
  readonly validators: () => readonly Replica[];
  readonly connected: () => readonly ValidatorId[];
  /** Monotonic. */
  readonly nowMs: () => number;
}

/** Every replica watches the others, so that the grace does not begin again when the duty moves. */
export class LostReplicas {
  readonly #deps: Deps;
  #absentSinceMs = new Map<ValidatorId, number>();
  #timer: NodeJS.Timeout | undefined;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  start(): void {
    this.#timer = setInterval(() => this.#watch(), WATCH_EVERY_MS);
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  conditions(): readonly Condition[] {
    const nowMs = this.#deps.nowMs();
    const text = say`has been unreachable for more than ${LOST_AFTER_MS / 60_000} minutes. The other replicas can still approve changes`;
    return this.#absent()
      .filter(({ id }) => nowMs - (this.#absentSinceMs.get(id) ?? nowMs) >= LOST_AFTER_MS)
      .map((replica) => aboutReplica(replica, 'lost', text));
  }

  #watch(): void {
    const nowMs = this.#deps.nowMs();
    this.#absentSinceMs = new Map(this.#absent().map(({ id }) => [id, this.#absentSinceMs.get(id) ?? nowMs]));
  }

  /** Nobody without a quorum: that has its own notice, and this replica may be the one that is cut off. */
  #absent(): readonly Replica[] {
    const { self, validators, connected } = this.#deps;
    const all = validators();
    const absent = all.filter(({ id, org }) => org === self.org && id !== self.id && !connected().includes(id));
    return all.length - absent.length >= quorumOf(all.length) ? absent : [];
  }
}

function aboutReplica(validator: Replica, state: string, text: Text): Condition {
  const replica = replicaNumber(validator);
  const problem = fault(
    `replica-${state}`,
    say`replica ${replica} of ${named(validator.org)} ${text}`,
    say`To see what to do, run: ${command('kubectl chain status')}`,
  );
  return conditionOf({ ...problem, subject: `replica/${replica}`, state, data: { replica } });
}
