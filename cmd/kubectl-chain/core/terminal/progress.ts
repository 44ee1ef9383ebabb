import type { Terminal } from './terminal.ts';

const QUIET_MS = 2_000;
const FRAME_MS = 125;
const FRAMES = '|/-\\';
const ERASE = '\r\u001b[2K\r';

/**
 * A line that says what the command waits for, once it has printed nothing for two seconds. It watches the terminal, through which every command reaches
 * the outside, so no command needs to know of it. The line is erased before any other output, and never shown while the user types or reads.
 */
export class Progress {
  readonly #write: (text: string) => void;
  readonly #timer = setInterval(() => this.#draw(), FRAME_MS).unref();
  readonly #startMs = Date.now();
  /** What is in flight, oldest first. */
  readonly #activities = new Set<{ readonly text: string }>();
  #outputMs = Date.now();
  #isShown = false;
  /** The last output did not end its line, like the question of a credential plugin. */
  #isLineOpen = false;
  #pauses = 0;
  #frames = 0;
  #kubectlCalls = 0;
  #hasLoggedIn = false;

  /** `write` goes to the screen. */
  constructor(write: (text: string) => void) {
    this.#write = write;
  }

  /** For everything that writes to the screen. */
  output(write: (text: string) => void): (text: string) => void {
    return (text) => {
      if (text === '') return;
      this.#erase();
      this.#isLineOpen = !text.endsWith('\n');
      write(text);
    };
  }

  /** The calls of the terminal that take time. */
  watch(terminal: Terminal): Pick<Terminal, 'ask' | 'page' | 'readStdin' | 'sleep' | 'kubectl'> {
    return {
      ask: (...question) => this.#paused(() => terminal.ask(...question)),
      page: (...text) => this.#paused(() => terminal.page(...text)),
      readStdin: () => this.#paused(terminal.readStdin),
      sleep: (ms) => this.#during('waiting', () => terminal.sleep(ms)),
      kubectl: async (...request) => {
        const [args, , hasCredentialPlugin] = request;
        const run = (): ReturnType<Terminal['kubectl']> => terminal.kubectl(...request);
        this.#kubectlCalls += 1;
        // At its first run, a credential plugin may use the screen without our knowledge.
        if (hasCredentialPlugin && !this.#hasLoggedIn)
          return this.#paused(run).finally(() => (this.#hasLoggedIn = true));
        const isDryRun = args.some((arg) => /--dry-run=server|dryRun=All/.test(arg));
        const verb = args.find((arg) => /^[a-z-]{1,16}$/.test(arg) && !arg.startsWith('-')) ?? '';
        return this.#during(`kubectl ${verb}${isDryRun ? ' (dry run)' : ''}, call ${this.#kubectlCalls}`, run);
      },
    };
  }

  stop(): void {
    clearInterval(this.#timer);
    this.#erase();
  }

  async #during<T>(text: string, work: () => Promise<T>): Promise<T> {
    const activity = { text };
    this.#activities.add(activity);
    return work().finally(() => this.#activities.delete(activity));
  }

  async #paused<T>(work: () => Promise<T>): Promise<T> {
    this.#erase();
    this.#pauses += 1;
    return work().finally(() => {
      this.#pauses -= 1;
      this.#isLineOpen = false;
      this.#outputMs = Date.now();
    });
  }

  #draw(): void {
    const nowMs = Date.now();
    if (this.#pauses > 0 || this.#isLineOpen || nowMs - this.#outputMs < QUIET_MS) return;
    const text = [...this.#activities].at(-1)?.text ?? 'working';
    const frame = FRAMES.charAt((this.#frames += 1) % FRAMES.length);
    this.#write(`${ERASE}${frame} ${Math.floor((nowMs - this.#startMs) / 1_000)}s ${text}`);
    this.#isShown = true;
  }

  #erase(): void {
    if (this.#isShown) this.#write(ERASE);
    this.#isShown = false;
    this.#outputMs = Date.now();
  }
}
