import { runCommand, type CommandResult } from '../playground/run-command.ts';

/** A step did not have the expected result. */
export class StoryError extends Error {
  override readonly name = 'StoryError';
}

export interface StepResult {
  readonly name: string;
  readonly ok: boolean;
  readonly ms: number;
}

interface Expectation {
  /** Default: 0. */
  readonly code?: number | readonly number[];
  /** Each must match standard output, or standard error. */
  readonly stdout?: readonly RegExp[];
  readonly stderr?: readonly RegExp[];
}

interface ShownCommand extends Expectation {
  readonly stdin?: string;
  readonly timeoutMs?: number;
  /** The lines of its output to show; `...` stands for the others. Default: all. */
  readonly shows?: RegExp;
  /** It asks before it signs. A person would answer, so the `--yes` of this script is not shown. */
  readonly asks?: boolean;
}

export interface Shell {
  readonly env: Readonly<Record<string, string>>;
  readonly cwd: string;
  /** The binary and first arguments for the first word of a command. */
  readonly commands: Readonly<Record<string, readonly string[]>>;
}

const OMITTED = '...';
const COMMAND_TIMEOUT_MS = 60_000;

/** Runs steps on a terminal: prints each command as one would type it, runs it, and prints its real output. */
export class Stage {
  readonly steps: StepResult[] = [];
  readonly figures: Record<string, number> = {};
  readonly #write: (text: string) => void;
  #shell: Shell = { env: {}, cwd: '.', commands: {} };

  constructor(write: (text: string) => void) {
    this.#write = write;
  }

  /** The working directory of the following commands. */
  use(shell: Shell): void {
    this.#shell = shell;
  }

  /** Runs a step to its end or to its first failed check, which ends the story. @throws the error of the step. */
  async step<T>(name: string, body: () => Promise<T>): Promise<T> {
    const startedMs = performance.now();
    this.#write(`\n== ${this.steps.length + 1}. ${name}\n`);
    let ok = false;
    try {
      const result = await body();
      ok = true;
      return result;
    } finally {
      this.steps.push({ name, ok, ms: Math.round(performance.now() - startedMs) });
    }
  }

  say(text: string): void {
    this.#write(`# ${text.replaceAll('\n', '\n# ')}\n`);
  }

  /** Shows a command that was run elsewhere. */
  show(line: string, output: string): void {
    this.#write(`$ ${line}\n${output.trimEnd()}${output.trim() === '' ? '' : '\n'}`);
  }

  /** @throws StoryError if it does not end as expected, or has another output. */
  async run(line: string, expected: ShownCommand = {}): Promise<CommandResult> {
    this.#write(`$ ${line}\n`);
    const result = await this.#execute(line, expected);
    this.#write(excerptOf(result.shown, expected.shows));
    this.#check(line, result, expected);
    return result;
  }

  /** The same without showing it, for commands that only a check needs. */
  async check(line: string, expected: ShownCommand = {}): Promise<CommandResult> {
    const result = await this.#execute(line, expected);
    this.#check(line, result, expected);
    return result;
  }

  async ask<T>(line: string): Promise<T> {
    return JSON.parse((await this.check(line)).stdout) as T;
  }

  /** @throws StoryError unless it holds. */
  expect(what: string, holds: boolean): void {
    if (!holds) throw new StoryError(`expected: ${what}`);
  }

  /** Tells what the checks before it have shown. */
  conclude(what: string): void {
    this.#write(`  ok: ${what}\n`);
  }

  #execute(line: string, { stdin, asks, timeoutMs = COMMAND_TIMEOUT_MS }: ShownCommand): Promise<CommandResult> {
    const { env, cwd, commands } = this.#shell;
    const [word = '', ...rest] = wordsOf(asks === true ? `${line} --yes` : line);
    const [program = word, ...first] = commands[word] ?? [word];
    return runCommand(program, [...first, ...rest], { env, cwd, timeoutMs, ...(stdin === undefined ? {} : { stdin }) });
  }

  #check(line: string, result: CommandResult, { code = 0, stdout = [], stderr = [] }: Expectation): void {
    const codes: readonly (number | null)[] = typeof code === 'number' ? [code] : code;
    if (!codes.includes(result.code)) {
      const said = result.stderr === '' ? result.stdout : result.stderr;
      throw new StoryError(`\`${line}\` exited with ${result.code}, expected ${codes.join(' or ')}\n${said}`);
    }
    for (const pattern of stdout) {
      if (!pattern.test(result.stdout)) throw new StoryError(`\`${line}\` did not print ${pattern}`);
    }
    for (const pattern of stderr) {
      if (!pattern.test(result.stderr)) throw new StoryError(`\`${line}\` did not print ${pattern} to standard error`);
    }
  }
}

function excerptOf(output: string, shows = /^/): string {
  const lines = output
    .trimEnd()
    .split('\n')
    .map((line) => (shows.test(line) ? line : OMITTED));
  return lines.flatMap((line, i) => (line === OMITTED && lines[i - 1] === OMITTED ? [] : `${line}\n`)).join('');
}

/** Words of a command line. Single and double quotes keep a word together, and no other character is special. */
function wordsOf(line: string): string[] {
  return [...line.matchAll(/(?:[^\s'"]|'[^']*'|"[^"]*")+/g)].map(([word]) =>
    word.replaceAll(/'([^']*)'|"([^"]*)"/g, (_, single?: string, double?: string) => single ?? double ?? ''),
  );
}
