import { setTimeout as sleep } from 'node:timers/promises';
import { isChainError } from '../../../src/errors/chain-error.ts';
import { call, type ApiResult } from '../harness/objects.ts';
import { AUTHOR, EXEMPT_USER, WAIT_MS, type Run } from './run.ts';

/** P8 allows these under load and while a node restarts; etcd has timeouts too. */
const UNAVAILABLE = [
  /failed calling webhook|timed out|Timeout[:.]|handshake timeout|deadline exceeded|no leader/,
  /try again later|storage is \(re\)initializing|ECONNRESET|socket hang up/,
  /WEBHOOK_(?:DEADLINE|BUSY|USER_BUSY|HOOK_DOWN)|ADMISSION_QUEUE_LONG|OUTCOME_(?:UNKNOWN|TOO_LATE)/,
  /NODE_NOT_READY|NO_QUORUM|API_OVERLOADED|CLIENT_(?:UNREACHABLE|BEHIND)/,
];
const isUnavailable = (message: string): boolean => UNAVAILABLE.some((pattern) => pattern.test(message));
const BACKOFF_MS = 1_000;

/** Sends again while the cluster is unavailable, as a pipeline does. An earlier attempt may have been admitted or stored. */
export async function untilAnswered<T>(
  { journal }: Pick<Run, 'journal'>,
  send: () => Promise<T>,
  errorOf: (answer: T) => string = () => '',
): Promise<T> {
  for (const deadline = performance.now() + WAIT_MS; ; await sleep(BACKOFF_MS)) {
    try {
      const answer = await send();
      if (isUnavailable(errorOf(answer))) throw new Error(errorOf(answer));
      return answer;
    } catch (error) {
      const said = isChainError(error) ? `${error.code} ${error.message}` : String(error);
      if (!isUnavailable(said) || performance.now() > deadline) throw error;
      journal.count('unavailable');
    }
  }
}

/** A request that needs no votes. Any status is a result. */
export function request(run: Run, method: string, path: string, body?: object): Promise<ApiResult> {
  const send = () => call(run.playground, EXEMPT_USER, path, { method, body, timeoutMs: WAIT_MS });
  return untilAnswered(run, send, ({ message }) => message);
}

/** Creates or deletes what a round needs. An earlier attempt may have done so. */
export async function ensure(run: Run, method: 'POST' | 'DELETE', path: string, body?: object): Promise<void> {
  const { status, message } = await request(run, method, path, body);
  const isDone = status < 300 || status === 409 || (method === 'DELETE' && status === 404);
  if (!isDone) throw new Error(`${method} ${path}: ${status} ${message}`);
}

/** `kubectl chain`, as the author. */
export function plugin(run: Run, args: readonly string[], stdin = '') {
  const send = () => run.playground.chain(AUTHOR, [...args, `--context=${AUTHOR}`], { stdin, timeoutMs: WAIT_MS });
  return untilAnswered(run, send, ({ stdout, stderr }) => (stdout === '' ? stderr : ''));
}
