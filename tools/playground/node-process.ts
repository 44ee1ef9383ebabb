import { openSync, fstatSync, closeSync, readSync, readFileSync } from 'node:fs';
import { Agent, get } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import { HEAP_ENVIRONMENT } from '../../src/heap.ts';
import { LOOPBACK_VARIABLE } from '../../src/node/readers/port-forward.ts';
import { childrenOf, isAlive, startProcess, terminate, type ProcessIdentity } from '../control-plane/process.ts';
import type { PlaygroundLayout } from './layout.ts';
import { NODE } from './paths.ts';
import type { NodeState, ProgramState } from './state.ts';

const POLL_INTERVAL_MS = 200;
const LOG_TAIL_BYTES = 3_000;

export function nodeArguments(layout: PlaygroundLayout, org: string): string[] {
  return [layout.chainNode, 'start', '--config', layout.org(org).config];
}

/** Unless a node `needsKeys`, it takes a call from 127.0.0.1 for a port-forward, as it would in a pod. */
export function startProgram(program: ProgramState, detached: boolean, needsKeys = false): Promise<ProcessIdentity> {
  const env = { ...HEAP_ENVIRONMENT, ...(needsKeys ? {} : { [LOOPBACK_VARIABLE]: 'true' }) };
  return startProcess({ command: NODE, args: program.args, logFile: program.logFile, detached, env });
}

/**
 * Ends a node by `end`, and returns when its CometBFT has ended too. That one notices by itself that its node is gone, but a moment later, and until then it
 * keeps its port.
 */
export async function endWithChildren(node: ProcessIdentity, end: () => Promise<void>): Promise<void> {
  const children = isAlive(node) ? childrenOf(node.pid) : [];
  await end();
  await Promise.all(children.map((child) => terminate(child, 0)));
}

/**
 * Repeats `isReady` until it returns true; an error counts as "not yet".
 * @throws Error with the end of the log if the process ends first or after `timeoutMs`.
 */
export async function waitForProgram(
  what: string,
  program: ProgramState,
  isReady: () => Promise<boolean>,
  timeoutMs: number,
): Promise<void> {
  const deadline = performance.now() + timeoutMs;
  let reason = '';
  for (;;) {
    if (program.process === undefined || !isAlive(program.process)) {
      throw new Error(`${what} ended:\n${tailOf(program.logFile)}`);
    }
    try {
      if (await isReady()) return;
      reason = 'it reports that it is not ready';
    } catch (error) {
      reason = error instanceof Error ? error.message : String(error);
    }
    if (performance.now() > deadline) {
      throw new Error(`${what} is not ready after ${timeoutMs} ms (${reason}):\n${tailOf(program.logFile)}`);
    }
    await sleep(POLL_INTERVAL_MS);
  }
}

export interface HttpAnswer {
  readonly status: number;
  readonly text: string;
}

/** GET of the API of a node. Any status is a result. @throws the error of the connection, or Error after the timeout. */
export function getApi(
  layout: PlaygroundLayout,
  node: NodeState,
  path: string,
  timeoutMs = 2_000,
): Promise<HttpAnswer> {
  return httpsGet(
    `https://127.0.0.1:${node.ports.api}${path}`,
    `${layout.org(node.org).nodeDir}/tls/api-ca.crt`,
    timeoutMs,
  );
}

/** One GET over its own connection. Any status is a result. @throws the error of the connection, or Error after the timeout. */
export async function httpsGet(url: string, caFile: string, timeoutMs = 2_000): Promise<HttpAnswer> {
  const agent = new Agent({ ca: readFileSync(caFile) });
  try {
    return await new Promise((resolve, reject) => {
      const request = get(url, { agent }, (response) => {
        let text = '';
        response.setEncoding('utf8').on('data', (part: string) => (text += part));
        response.on('end', () => resolve({ status: response.statusCode ?? 0, text }));
        response.on('error', reject);
      });
      request.setTimeout(timeoutMs, () => request.destroy(new Error(`no answer within ${timeoutMs} ms`)));
      request.on('error', reject);
    });
  } finally {
    agent.destroy();
  }
}

/** The number of reviews that the webhook of a node has counted, all outcomes together. */
export async function reviewsAnswered(node: NodeState): Promise<number> {
  const answer = await fetch(`http://127.0.0.1:${node.ports.metrics}/metrics`, { signal: AbortSignal.timeout(2_000) });
  const lines = (await answer.text())
    .split('\n')
    .filter((line) => line.startsWith('kubectl_chain_admission_reviews_total'));
  return lines.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
}

export function tailOf(file: string, bytesMax = LOG_TAIL_BYTES): string {
  const log = openSync(file, 'r');
  try {
    const { size } = fstatSync(log);
    const bytes = Buffer.alloc(Math.min(size, bytesMax));
    readSync(log, bytes, 0, bytes.length, Math.max(0, size - bytesMax));
    return bytes.toString('utf8');
  } finally {
    closeSync(log);
  }
}
