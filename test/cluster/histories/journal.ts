/** Of one failure, this many objects are shown, each with its last lines. */
const EXAMPLES_MAX = 2;
const LINES_MAX = 25;

export interface Failure {
  /** Equal for failures with the same symptom and resource. */
  readonly title: string;
  readonly count: number;
  readonly examples: readonly string[];
}

/** What a run did, and what went wrong. A failure does not end the run. */
export class Journal {
  readonly #lines = new Map<string, string[]>();
  readonly #failures = new Map<string, Map<string, string>>();
  readonly #counts = new Map<string, number>();
  readonly #trace: (line: string) => void;
  readonly #log: (line: string) => void;

  /** `trace` gets everything, `log` only events and failures. */
  constructor(trace: (line: string) => void, log: (line: string) => void) {
    this.#trace = trace;
    this.#log = (line) => {
      trace(line);
      log(`after ${this.#counts.get('acts') ?? 0} acts: ${line}`);
    };
  }

  /** Adds a line to the history of an object. Only the trace gets `content`. */
  note(name: string, line: string, content = ''): void {
    const lines = this.#lines.get(name) ?? [];
    this.#lines.set(name, lines);
    lines.push(line);
    this.#trace(`${name} ${line} ${content}`);
  }

  /** Adds a line to the histories of all objects. */
  announce(event: string): void {
    for (const lines of this.#lines.values()) lines.push(`-- ${event}`);
    this.#log(`-- ${event}`);
  }

  count(what: string): void {
    this.#counts.set(what, (this.#counts.get(what) ?? 0) + 1);
  }

  /** `name`: of the object. An object of a controller is shown with the history of the owner whose name it contains. */
  fail(title: string, name: string, detail: string): void {
    const examples = this.#failures.get(title) ?? new Map<string, string>();
    this.#failures.set(title, examples);
    if (examples.has(name)) return;
    const lines = this.#lines.get(name) ?? this.#lines.entries().find(([owner]) => name.includes(owner))?.[1] ?? [];
    examples.set(name, [`${name}: ${detail}`, ...lines.slice(-LINES_MAX)].join('\n    '));
    this.#log(`FAILED ${title}: ${name}: ${detail}`);
  }

  get counts(): Readonly<Record<string, number>> {
    return Object.fromEntries(this.#counts);
  }

  get failures(): readonly Failure[] {
    return [...this.#failures].map(([title, examples]) => ({
      title,
      count: examples.size,
      examples: [...examples.values()].slice(0, EXAMPLES_MAX),
    }));
  }
}
