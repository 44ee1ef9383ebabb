import { StringDecoder } from 'node:string_decoder';

/** A plugin that writes something and then pauses for this long waits for the user. */
const waitsAfterMs = 250;
/** kubectl's own lines, which belong to the answer: warnings, log lines, and the final error with all lines after it. */
const ownLine = /^(Warning: |[IWEF]\d{4} )/;
const finalError = /^(error\b|Error from server|Unable to connect to the server|The connection to the server)/m;

/**
 * Standard error of kubectl, which its credential plugin shares. What is written before a pause is shown to the person at the terminal at once:
 * it may be a page to open or a question. The rest is the answer's.
 */
export class CredentialPluginOutput {
  readonly #show: ((text: string) => void) | undefined;
  readonly #decoder = new StringDecoder('utf8');
  #text = '';
  #shown = '';
  #timer: NodeJS.Timeout | undefined;

  constructor(show: ((text: string) => void) | undefined) {
    this.#show = show;
  }

  add(chunk: Buffer): void {
    this.#text += this.#decoder.write(chunk);
    if (this.#show !== undefined) this.#timer ??= setTimeout(() => this.#pause(), waitsAfterMs);
  }

  get isShown(): boolean {
    return this.#shown !== '';
  }

  /** The text that was not shown yet; call it at the end of the output. */
  end(): string {
    clearTimeout(this.#timer);
    return this.#text + this.#decoder.end() || this.#shown;
  }

  #pause(): void {
    this.#timer = undefined;
    const end = finalError.exec(this.#text)?.index ?? this.#text.length;
    const lines = this.#text.slice(0, end).split(/(?<=\n)/);
    const foreign = lines.filter((line) => !ownLine.test(line)).join('');
    this.#text = lines.filter((line) => ownLine.test(line)).join('') + this.#text.slice(end);
    if (foreign === '') return;
    this.#shown += foreign;
    this.#show?.(foreign);
  }
}
