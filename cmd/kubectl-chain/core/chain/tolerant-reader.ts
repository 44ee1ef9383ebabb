import type { ChainReader } from '../../../../src/client/reader.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import type { Terminal } from '../terminal/terminal.ts';
import { tell } from '../terminal/tell.ts';

const CONFIRM_EVERY_MS = 60_000;

interface Reading {
  readonly terminal: Terminal;
  readonly reader: ChainReader;
}

/**
 * Reading for a command that runs for hours. If no node answers, it says so once, and returns undefined: the command reads again later. A node that
 * halted still returns its last state, so a quorum confirms the newest state from time to time; older answers are then refused.
 */
export function tolerantReader({ terminal, reader }: Reading): <T>(read: () => Promise<T>) => Promise<T | undefined> {
  let confirmedMs = terminal.nowMs();
  let isDown = false;
  return async (read) => {
    try {
      if (terminal.nowMs() - confirmedMs >= CONFIRM_EVERY_MS) {
        confirmedMs = terminal.nowMs();
        await reader.freshness();
      }
      const found = await read();
      isDown = false;
      return found;
    } catch (error) {
      if (!isUnavailable(error)) throw error;
      if (!isDown) tell(terminal, `note: no node is answering, trying again: ${error.message}`);
      isDown = true;
      return undefined;
    }
  };
}

/** True for errors which mean that no node answers yet. */
export function isUnavailable(error: unknown): error is Error {
  return (
    isChainError(error, 'CLIENT_UNREACHABLE') ||
    isChainError(error, 'CLIENT_BEHIND') ||
    isChainError(error, 'CLIENT_REFUSED')
  );
}
