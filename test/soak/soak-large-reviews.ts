/**
 * P6: a node that always receives reviews of 28 MB still votes and answers, and its memory is limited. Each change has its normal limit of 8 s, so
 * this test needs a machine without much other work.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { anonymousBytes } from '../bench/process-usage.ts';
import { quantile } from '../bench/figure.ts';
import { Committee } from '../fault/harness/committee.ts';
import type { HookAnswer } from '../../tools/playground/hook-client.ts';
import { configMapReview } from '../fault/harness/review.ts';
import { tally } from './measure/tally.ts';

/** Takes some seconds to parse on a fast core: the maximum size for the webhook, in small values, which no API server would store. */
const KEYS = 700_000;
/** At the same time at alpha: one more than fit into its limit for large bodies. One is parsed at a time. */
const LARGE = 4;
const CHANGES = Number(process.env['SOAK_LARGE_CHANGES'] ?? 200);
/** As in webhook/README.md. */
const ANONYMOUS_BYTES_MAX = 850e6;
/** However long this process takes to send it: the hook answers 8 s after the first byte arrived. */
const ANSWER_TIMEOUT_MS = 120_000;

interface Parts {
  readonly request: { dryRun: boolean; object: { data: object } };
}

/** A dry run is answered as soon as it is parsed. Its answer shows when the thread continues with the next one. */
function largeReview(): string {
  const review = JSON.parse(configMapReview('large', 'large')) as Parts;
  const keys = Array.from({ length: KEYS }, (_, i) => [`key-number-${i}`, `value-number-${i}`]);
  review.request.object.data = Object.fromEntries(keys) as object;
  review.request.dryRun = true;
  return JSON.stringify(review);
}

export async function soak(): Promise<Readonly<Record<string, number | string>>> {
  const committee = await Committee.found();
  try {
    await committee.start();
    await committee.mustChange('before', ['alpha', 'gamma']);
    // From now on nothing is decided without the votes of alpha.
    await committee.node('delta').kill();
    const alpha = committee.node('alpha');
    const review = largeReview();
    const answers: HookAnswer[] = [];
    let readings = 0;
    let stopped = false;
    const large = Array.from({ length: LARGE }, async (_, client) => {
      for (let i = 0; !stopped; i += 1) {
        const answer = await alpha.ask(review.replace('"uid":"', `"uid":"${client}-${i}-`), ANSWER_TIMEOUT_MS);
        answers.push(answer);
        // That body was not parsed. An API server sends it again after a second.
        if (answer.code === 'WEBHOOK_BODIES_FULL') await sleep(1_000);
        else readings += 1;
      }
    });
    let bytes = 0;
    let within = 0;
    const allowedMs: number[] = [];
    try {
      for (let i = 0; i < CHANGES; i += 1) {
        const before = readings;
        // Once through the hook of the busy node, once through its partner.
        const change = await committee.change(`beside-${i}`, [i % 2 === 0 ? 'alpha' : 'beta', 'gamma']);
        if (change.isAllowed) allowedMs.push(Math.max(...change.answers.map(({ ms }) => ms)));
        if (change.isAllowed && readings === before) within += 1;
        bytes = Math.max(bytes, anonymousBytes(alpha.run.pid));
      }
    } finally {
      stopped = true;
      await Promise.all(large);
    }
    const codes = answers.map(({ isAllowed, code }) => (isAllowed ? 'allowed' : code));
    const figures = {
      largeBytes: review.length,
      large: tally(codes),
      changes: `${allowedMs.length} of ${CHANGES} allowed`,
      allowedWithinOneReading: within,
      p50Ms: Math.round(quantile(allowedMs, 0.5)),
      p99Ms: Math.round(quantile(allowedMs, 0.99)),
      nodeMegabytes: Math.round(bytes / 1e6),
    };
    // Each has a clear answer. Reviews that take too long on a busy machine are refused.
    const strange = codes.filter((code) => code !== 'allowed' && !code.startsWith('WEBHOOK_'));
    if (strange.length > 0) throw new Error(`answers: ${JSON.stringify(figures)}`);
    if (bytes > ANONYMOUS_BYTES_MAX) throw new Error(`memory: ${JSON.stringify(figures)}`);
    // If the event loop parsed them, hardly any other request would start and end during a single review.
    if (within < CHANGES / 4) throw new Error(`votes: ${JSON.stringify(figures)}`);
    await committee.mustChange('after', ['alpha', 'gamma']);
    return figures;
  } finally {
    await committee.close();
  }
}
