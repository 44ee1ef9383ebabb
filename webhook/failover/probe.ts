import { request, Agent } from 'node:https';
import { createSecureContext, type SecureContext } from 'node:tls';

export interface Probe {
  /** https URL of the node's `GET /readyz`. */
  readonly url: string;
  /** Authority of the node's server certificate. */
  readonly caPem: string;
}

export type ProbeResult =
  | { readonly ready: true }
  | { readonly ready: false; readonly late: false; readonly detail: string }
  /** No answer in time, perhaps because the node is busy. `ownDelayMs`: how late this process was itself when it checked. */
  | { readonly ready: false; readonly late: true; readonly detail: string; readonly ownDelayMs: number };

/**
 * The time of a probe is divided into this many steps, and this process checks for the answer between them. If the process could not run for a
 * second, this counts as one step, and an answer that arrived in that time is still read.
 */
const STEPS = 8;
/**
 * A late probe stays open for this many further timeouts, by default about as long as an admission call: it takes several turns of the node's event
 * loop, and under load each can be long.
 */
const LATE_TIMEOUTS = 19;
/** Reading the certificates takes longer than the rest of a probe, and each node is probed twice a second. */
const contexts = new WeakMap<Probe, SecureContext>();

function contextOf(probe: Probe): SecureContext {
  const known = contexts.get(probe);
  if (known !== undefined) return known;
  const context = createSecureContext({ ca: probe.caPem });
  contexts.set(probe, context);
  return context;
}

/**
 * Asks once whether a node is ready: HTTP 200 over verified TLS within `timeoutMs` in total. Always resolves. Uses a new connection each time,
 * because an old one might lead to the previous process of the node. `onLateReady` is called if HTTP 200 still arrives after a late result.
 */
export function probeReadiness(probe: Probe, timeoutMs: number, onLateReady?: () => void): Promise<ProbeResult> {
  return new Promise((resolve) => {
    const agent = new Agent({ keepAlive: false, maxCachedSessions: 0, secureContext: contextOf(probe) });
    const settle = (result: ProbeResult) => {
      clearTimeout(timer);
      clearImmediate(immediate);
      resolve(result);
      call.destroy();
      agent.destroy();
    };
    const startedMs = performance.now();
    let isLate = false;
    const late = (): void => {
      const ownDelayMs = Math.max(0, performance.now() - startedMs - timeoutMs);
      resolve({ ready: false, late: true, detail: `no answer within ${timeoutMs} ms`, ownDelayMs });
      isLate = true;
      call.socket?.unref();
      timer = setTimeout(() => call.destroy(), LATE_TIMEOUTS * timeoutMs).unref();
    };
    let timer: NodeJS.Timeout;
    let immediate: NodeJS.Immediate | undefined;
    const pass = (steps: number): void => {
      // Received data is read between the timers and this callback.
      if (steps === 0) immediate = setImmediate(late);
      else timer = setTimeout(() => pass(steps - 1), timeoutMs / STEPS);
    };
    pass(STEPS);
    const call = request(probe.url, { agent, method: 'GET' }, (response) => {
      response.on('error', () => undefined).resume();
      if (response.statusCode === 200 && isLate) onLateReady?.();
      if (response.statusCode === 200) settle({ ready: true });
      else settle({ ready: false, late: false, detail: `status ${response.statusCode}` });
    });
    call.on('error', (error: NodeJS.ErrnoException) =>
      settle({ ready: false, late: false, detail: error.code ?? error.message }),
    );
    call.end();
  });
}
