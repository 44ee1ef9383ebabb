import { chat } from '../text/markdown.ts';
import type { Problem } from '../client/problems/problem.ts';
import { joined } from '../text/sentence.ts';
import type { Json } from '../types/json.ts';

export const DAY_MS = 86_400_000;
const CHECK_INTERVAL_MS = 60_000;
/** By then the node has its first answers, and a pod that keeps crashing is still heard. */
const FIRST_CHECK_MS = 5_000;

/** Something that is wrong now, or will be soon, until somebody acts. */
export interface LastingProblem extends Problem {
  /** `KIND/NAME`, the same for as long as it lasts: `certificate/api`. */
  readonly subject: string;
  /** The type of its event is `KIND.STATE`. Another state is told at once: `expiring`, then `expired`. */
  readonly state: string;
  /** The time between two reminders; by default a day. */
  readonly remindMs?: number;
  /** Only if it concerns the teams of some namespaces. */
  readonly namespaces?: readonly string[];
  readonly data?: { readonly [field: string]: Json };
}

/** A problem in the words for a chat. Replicas exchange it in this form, also with those of another release. */
export interface Condition extends Omit<LastingProblem, keyof Problem> {
  readonly text: string;
  readonly remedy: string;
}

export function conditionOf(problem: LastingProblem): Condition {
  const { kind: _kind, severity: _severity, text, remedies, ...rest } = problem;
  return { ...rest, text: chat(text), remedy: chat(joined(remedies, '. ')) };
}

/** Returns the problems that hold now. If it throws, its last answer stands. */
export type ConditionCheck = () => readonly LastingProblem[] | Promise<readonly LastingProblem[]>;

/** Runs the checks of a node once a minute, for all its receivers. */
export class Conditions {
  readonly #checks: readonly ConditionCheck[];
  readonly #warn: (message: string, details: object) => void;
  readonly #found = new Map<ConditionCheck, readonly Condition[]>();
  #timer: NodeJS.Timeout | undefined;

  constructor(checks: readonly ConditionCheck[], warn: (message: string, details: object) => void) {
    this.#checks = checks;
    this.#warn = warn;
  }

  get current(): readonly Condition[] {
    return [...this.#found.values()].flat();
  }

  start(): void {
    this.#checkIn(FIRST_CHECK_MS);
  }

  stop(): void {
    clearTimeout(this.#timer);
  }

  #checkIn(delayMs: number): void {
    this.#timer = setTimeout(() => {
      this.#checkIn(CHECK_INTERVAL_MS);
      for (const check of this.#checks) void this.#run(check);
    }, delayMs);
  }

  async #run(check: ConditionCheck): Promise<void> {
    try {
      this.#found.set(check, (await check()).map(conditionOf));
    } catch (error) {
      this.#warn('a periodic check failed', { reason: (error as Error).message });
    }
  }
}
