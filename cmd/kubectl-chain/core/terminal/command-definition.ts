import type { Command } from 'commander';
import type { Terminal } from './terminal.ts';

/** What it does, and the words after `kubectl chain`. */
export type Example = readonly [purpose: string, words: string];

/** A command with its help, its flags and its code. Each subject lists its own in its `commands.ts`. */
export interface CommandDefinition {
  /** The names from the top level down, then the arguments: `keys generate <name>`. Its parent must be defined before it. */
  readonly usage: string;
  readonly alias?: string;
  readonly description: string;
  readonly examples: readonly [Example, ...Example[]];
  /** The values of --output that only this command has. */
  readonly ownOutput?: readonly string[];
  /** It has other output formats than the rest, and checks --output itself. */
  readonly checksOutput?: true;
  /** It accepts --cluster-name more than once, and reads `clusterNames`. */
  readonly takesSeveralClusters?: true;
  readonly flags?: (command: Command) => Command;
  /**
   * Imports the code only now, so that help and completion are fast, and returns the exit code if it is not 0. Absent for a command that only has
   * subcommands. `options` has all flags; the imported function declares their types.
   */
  readonly run?: (terminal: Terminal, words: readonly string[], options: never) => Promise<number | void>;
}
