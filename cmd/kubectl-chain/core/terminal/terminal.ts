import type { Readable, Writable } from 'node:stream';
import type { Transport, TransportOptions } from '../../../../src/client/transport.ts';
import type { Staffed } from '../../../../src/client/sentences/naming.ts';
import type { Text } from '../../../../src/text/sentence.ts';

export interface KubectlResult {
  readonly code: number;
  readonly stdout: Uint8Array;
  readonly stderr: string;
  /** A credential plugin wrote to the user's terminal. */
  readonly hasPrompted?: boolean;
}

/** Streams that are piped to and from kubectl, for data that may exceed memory. */
export interface KubectlFiles {
  readonly stdin?: Readable;
  readonly stdout?: Writable;
  /** Gets each line of standard output at once, for a command that takes long. */
  readonly onLine?: (line: string) => void;
}

export interface HelmCall extends Pick<Terminal, 'stdout' | 'stderr'> {
  readonly args: readonly string[];
  /** Added to the environment. */
  readonly env: Terminal['env'];
  readonly stdin: string | undefined;
}

export interface Warning {
  readonly text: Text;
  /** As they were written, with the details. */
  readonly lines: readonly Text[];
}

/** All access of a command to the outside; tests replace it. */
export interface Terminal {
  readonly env: Readonly<Record<string, string | undefined>>;
  /** For data. */
  readonly stdout: (text: string) => void;
  /** For binary data; absent where standard output takes only text. */
  readonly stdoutStream?: () => Writable;
  /** Resolves when the reader of `stdout` has caught up. Without it, a long output to a slow pipe piles up in memory. */
  readonly drained?: () => Promise<void>;
  /** For a command that reads much: makes the process collect its garbage earlier. */
  readonly limitHeapGrowth?: () => Promise<void>;
  /** For progress, prompts, notes and errors. */
  readonly stderr: (text: string) => void;
  /** What `warn` has written in this run, so that a command can repeat it where a pager or a long review has covered it. */
  readonly warnings?: Warning[];
  /** The organisations of the chain, once this run has looked up its signer. Questions and errors then leave out the name of the only one. */
  readonly known?: { orgs: readonly Staffed[] };
  /** How often this run has slept, or waited for the user. The chain may have changed each time. */
  readonly waits?: () => number;
  /** True if a user can answer questions: standard input and standard error are terminals. */
  readonly isInteractive: boolean;
  readonly isStdoutTerminal: boolean;
  /** Lines of the screen. */
  readonly rows: number;
  /** The width of standard output, if it is a terminal that knows it. */
  readonly columns?: number | undefined;
  /** Shows a text in a pager; false if there is none. */
  readonly page: (text: string, to: 'stdout' | 'stderr') => Promise<boolean>;
  readonly readStdin: () => Promise<string>;
  /** Only if `isInteractive`. What the user has typed before the question is discarded. */
  readonly ask: (question: string, isSecret: boolean) => Promise<string>;
  /** The words for shell completion, as they were typed. */
  readonly completionWords?: readonly string[];
  readonly nowMs: () => number;
  /** Runs kubectl with these arguments; a credential plugin of the user may use the terminal in the meantime. Throws CLI_KUBECTL_MISSING. */
  readonly kubectl: (
    args: readonly string[],
    stdin: string | undefined,
    hasCredentialPlugin: boolean,
    files?: KubectlFiles,
  ) => Promise<KubectlResult>;
  /** Runs the `helm` on the PATH, and returns its exit code. Throws CLI_HELM_MISSING. */
  readonly helm: (call: HelmCall) => Promise<number>;
  readonly sleep: (ms: number) => Promise<void>;
  /** HTTPS to nodes. Services of the cluster (hosts that end in .svc) are reached through `kubectl port-forward` with these flags. `mayLogIn`: a credential plugin may ask the user meanwhile. */
  readonly transport: (
    options: TransportOptions,
    kubectlFlags: readonly string[],
    mayLogIn?: boolean,
  ) => Promise<Transport>;
}

const ansi = { red: 31, green: 32, yellow: 33, cyan: 36 } as const;

/** Coloured only for a terminal, and never with NO_COLOR (no-color.org). */
function paint(terminal: Terminal, text: string, colour: keyof typeof ansi): string {
  const noColor = terminal.env['NO_COLOR'];
  if (!terminal.isInteractive || (noColor !== undefined && noColor !== '') || terminal.env['TERM'] === 'dumb')
    return text;
  return `\u001b[${ansi[colour]}m${text}\u001b[0m`;
}

/** Colours a diff: removed lines, added lines, their headings, folds and warnings. */
export function paintDiff(terminal: Terminal, lines: readonly string[]): string {
  const colours = { '-': 'red', '+': 'green', '@': 'cyan', '~': 'cyan', '!': 'yellow', '\\': 'yellow' } as const;
  return lines
    .map((line) => {
      const colour = colours[line.charAt(0) as keyof typeof colours] as keyof typeof ansi | undefined;
      return `${colour === undefined ? line : paint(terminal, line, colour)}\n`;
    })
    .join('');
}
