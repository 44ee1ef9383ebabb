/** Time for the API server to process the answer, and for the network. */
const RESERVE_MS = 1_500;
/** The same for the record webhook and the open entries, whose timeouts are short. */
export const SHORT_RESERVE_MS = 500;
/** If the timeout of the caller is very short, the webhook uses half of it. */
const SHARE_MIN = 0.5;

const UNITS_MS: Readonly<Record<string, number>> = { h: 3_600_000, m: 60_000, s: 1_000, ms: 1 };
const DURATION = /^(?:\d+(?:\.\d+)?(?:h|ms|m|s))+$/;

/**
 * Time limit for the answer to a request in milliseconds: at most `answerTimeoutMs`, and `reserveMs` less than the `timeout` query
 * of the call (a Go duration such as 10s or 2.5s). That query is shorter than the configured timeout if the caller's own deadline is near.
 */
export function answerTimeoutMs(timeoutQuery: unknown, answerTimeoutMs: number, reserveMs = RESERVE_MS): number {
  const callerMs = typeof timeoutQuery === 'string' ? goDurationMs(timeoutQuery) : undefined;
  if (callerMs === undefined) return answerTimeoutMs;
  return Math.min(answerTimeoutMs, Math.max(callerMs - reserveMs, callerMs * SHARE_MIN));
}

function goDurationMs(text: string): number | undefined {
  if (text.length > 32 || !DURATION.test(text)) return undefined;
  let total = 0;
  for (const [, digits = '0', unit = 's'] of text.matchAll(/(\d+(?:\.\d+)?)(h|ms|m|s)/g)) {
    total += Number(digits) * (UNITS_MS[unit] ?? 0);
  }
  return total > 0 ? total : undefined;
}
