import { constants } from 'node:os';

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** Exits on a signal only after `body` has ended. The same signal a second time ends the process at once. */
export async function uninterrupted<T>(body: () => Promise<T>): Promise<T> {
  let received: NodeJS.Signals | undefined;
  const defer = (signal: NodeJS.Signals): void => void (received = signal);
  const suspended = process.listeners('SIGINT');
  for (const signal of SIGNALS) process.once(signal, defer);
  for (const listener of suspended) process.off('SIGINT', listener);
  try {
    return await body();
  } finally {
    if (received !== undefined) process.exit(128 + constants.signals[received]);
    for (const listener of suspended) process.on('SIGINT', listener);
    for (const signal of SIGNALS) process.off(signal, defer);
  }
}
