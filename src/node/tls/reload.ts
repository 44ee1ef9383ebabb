import { isDeepStrictEqual } from 'node:util';
import { isChainError } from '../../errors/chain-error.ts';
import type { NodeConfig } from '../../config/config.ts';
import { serverFiles, type NodeIdentity } from '../../config/identity.ts';

/**
 * Time between two checks. Certificates last for months, so a delay of seconds does not matter, and reading four small
 * files is cheap.
 */
const everyMs = 2_000;

export type ServerFiles = Pick<NodeIdentity, 'api' | 'webhook'>;

interface Deps {
  readonly config: NodeConfig;
  /** The certificates in use. */
  readonly current: ServerFiles;
  readonly apply: (files: ServerFiles) => void;
  readonly info: (message: string, details: object) => void;
  readonly warn: (message: string, details: object) => void;
}

/**
 * Loads new certificates of the API and the webhook without a restart: when a file changes, or on request. Key and
 * certificate are two files, so for a moment only one may be new. Until both match, the old pair stays in use.
 */
export class TlsReload {
  readonly #deps: Deps;
  #served: ServerFiles;
  #refused = '';
  #timer: NodeJS.Timeout | undefined;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#served = deps.current;
  }

  get served(): ServerFiles {
    return this.#served;
  }

  start(): void {
    this.#timer = setInterval(() => this.check(), everyMs);
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  check(): void {
    try {
      const files = serverFiles(this.#deps.config);
      if (isDeepStrictEqual(files, this.#served)) return;
      this.#deps.apply(files);
      this.#served = files;
      this.#refused = '';
      this.#deps.info('loaded new certificates', {});
    } catch (error) {
      if (!isChainError(error)) throw error;
      if (error.message !== this.#refused)
        this.#deps.warn('new certificates cannot be used yet', { reason: error.message });
      this.#refused = error.message;
    }
  }
}
