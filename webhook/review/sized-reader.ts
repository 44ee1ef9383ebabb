import { deriveClusterKeys, type AttestContext } from '../../src/change/index.ts';
import type { WebhookLimits, WebhookOptions } from '../options.ts';
import { exclusionsOf, readReview, type Hook, type ReadOutcome, type ReviewReader } from './read-review.ts';

type Options = Pick<
  WebhookOptions,
  'ledger' | 'cluster' | 'sha256' | 'hmacSha256' | 'exclusions' | 'operators' | 'policies' | 'reader'
>;

/** Parses small requests immediately, in the event loop. Large ones would block it, so `options.reader` parses them. */
export class SizedReader implements ReviewReader {
  readonly #options: Options;
  readonly #inlineBytesMax: number;
  /** Those of the gate do not depend on operators. */
  readonly #ofGate: ReturnType<typeof exclusionsOf>;

  constructor(options: Options, { inlineBytesMax }: Pick<WebhookLimits, 'inlineBytesMax'>) {
    this.#options = options;
    this.#ofGate = exclusionsOf('gate', options.exclusions ?? {}, []);
    this.#inlineBytesMax = inlineBytesMax;
  }

  async read(bytes: Uint8Array<ArrayBuffer>, answerByMs: number, hook: Hook): Promise<ReadOutcome> {
    const { reader, exclusions = {} } = this.#options;
    if (reader !== undefined && bytes.length > this.#inlineBytesMax) return reader.read(bytes, answerByMs, hook);
    const operators = this.#options.operators?.(hook) ?? [];
    const sorted = hook === 'gate' ? this.#ofGate : exclusionsOf(hook, exclusions, operators);
    return readReview(bytes, { hook, exclusions: sorted, operators, attest: this.#attestContext() });
  }

  #attestContext(): AttestContext | undefined {
    const { ledger, cluster, sha256, hmacSha256, policies } = this.#options;
    const found = ledger.clusterKey();
    if (found === undefined) return undefined;
    const keys = deriveClusterKeys(found.key, sha256, hmacSha256);
    return { cluster, keys, sha256, hmacSha256, appVersion: ledger.appVersion(), policies: policies?.() ?? [] };
  }
}
