import { plainLine, warning } from '../../client/problems/problem.ts';
import { moment, say, words } from '../../text/sentence.ts';
import { counted } from '../../codec/english.ts';
import { DAY_MS, type LastingProblem } from '../../notify/conditions.ts';
import { expiry } from '../../notify/expiry.ts';
import { earliestExpiryMs } from '../../pki/read-certificate.ts';
import type { NodeMetrics } from '../../replica/metrics.ts';
import type { ServerFiles } from './reload.ts';

const REMEDY = say`Replace it, see docs/operate/node.md#certificates`;
/** A committee needs this time to replace an authority. The alert of the chart uses the same. */
const NOTICE_DAYS = 28;
const checkIntervalMs = 60_000;

interface Deps {
  readonly served: () => ServerFiles;
  /** When the first CA certificate in the webhook configuration expires; undefined if this node does not see it. */
  readonly authoritiesEndMs: () => number | undefined;
  readonly metrics: Pick<NodeMetrics, 'certificateEnds'>;
  readonly now: () => number;
  readonly warn: (message: string, details: object) => void;
}

const names = {
  api: 'its API certificate',
  webhook: 'its webhook certificate',
  'hook-ca': 'a CA certificate in the webhook configuration',
} as const;

/** Warns before a certificate expires: in the metrics, the log, the status and the notifications of the node. Without the webhook's certificates, every change is refused. */
export class CertificateExpiry {
  readonly #deps: Deps;
  #lastWarnings = '';
  #timer: NodeJS.Timeout | undefined;

  constructor(deps: Deps) {
    this.#deps = deps;
    deps.metrics.certificateEnds.onScrape((gauge) => {
      gauge.reset();
      for (const [certificate, endMs] of this.ends()) gauge.set({ certificate }, endMs / 1_000);
    });
  }

  start(): void {
    this.#timer = setInterval(() => this.check(), checkIntervalMs);
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  /** Each warning has the days that are left, so the log gets one a day. */
  check(): void {
    const warnings = this.problems().map(plainLine);
    if (warnings.join() !== this.#lastWarnings) for (const warning of warnings) this.#deps.warn(warning, {});
    this.#lastWarnings = warnings.join();
  }

  problems(): readonly LastingProblem[] {
    return this.ends().flatMap(([certificate, endMs]) => {
      const days = Math.ceil((endMs - this.#deps.now()) / DAY_MS);
      if (days > NOTICE_DAYS) return [];
      const when = days > 0 ? `expires in ${counted(days, 'day')}` : 'has expired';
      const text = say`${words(`${names[certificate]} ${when}`)} (${moment(new Date(endMs).toISOString())})`;
      const subject = `certificate/${certificate}`;
      return { ...warning('certificate-expiry', text, REMEDY), subject, ...expiry(endMs, this.#deps.now()) };
    });
  }

  ends(): readonly (readonly [keyof typeof names, number])[] {
    const { api, webhook } = this.#deps.served();
    const ends = [
      ['api', earliestExpiryMs(api.cert)],
      ['webhook', earliestExpiryMs(webhook?.cert ?? '')],
      ['hook-ca', this.#deps.authoritiesEndMs() ?? Infinity],
    ] as const;
    return ends.filter(([, endMs]) => endMs !== Infinity);
  }
}
