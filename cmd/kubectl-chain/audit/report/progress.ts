import type { Terminal } from '../../core/terminal/terminal.ts';

export const numberText = (count: number): string => count.toLocaleString('en-US');

/** One line on a terminal that is rewritten; elsewhere a line every few seconds. Quick work shows nothing. */
export class Progress {
  readonly #terminal: Terminal;
  #shownMs: number;
  #isOnScreen = false;

  constructor(terminal: Terminal) {
    this.#terminal = terminal;
    this.#shownMs = terminal.nowMs();
  }

  show(what: string, done: number, total: number): void {
    const { isInteractive, nowMs, stderr } = this.#terminal;
    if (nowMs() - this.#shownMs < (isInteractive ? 250 : 3_000)) return;
    this.#shownMs = nowMs();
    this.#isOnScreen = isInteractive;
    const line = `reading ${what}: ${numberText(done)} of ${numberText(total)} (${Math.floor((100 * done) / total)}%)`;
    stderr(isInteractive ? `\r${line}\u001b[K` : `${line}\n`);
  }

  clear(): void {
    if (this.#isOnScreen) this.#terminal.stderr('\r\u001b[K');
    this.#isOnScreen = false;
  }
}
