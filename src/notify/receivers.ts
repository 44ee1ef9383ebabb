import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { readNodeConfig, type NodeConfig } from '../config/config.ts';
import { receiverName, TEST_REQUEST_FILE, type Receiver } from '../config/receiver.ts';
import { isChainError } from '../errors/chain-error.ts';
import type { ReceiversStatus } from '../types/receiver-status.ts';
import { Delivery, type DeliveryDeps } from './delivery.ts';
import { reasonOf } from './post.ts';
import { progressName } from './turn.ts';

const RELOAD_EVERY_MS = 1_000;

interface Deps extends DeliveryDeps {
  readonly config: Pick<NodeConfig, 'file' | 'notify'>;
}

/** Keeps one `Delivery` for each receiver in the configuration file. One that stays in the file is never interrupted. */
export class Receivers {
  readonly #deps: Deps;
  /** By `progressName`, in the order of the file. */
  #deliveries = new Map<string, Delivery>();
  /** The file as it was last parsed. */
  #text: string | undefined;
  #problem: string | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Sends no test message, because only a receiver that is added to a running node is known to be new. */
  start(): void {
    this.#use(this.#readIfChanged() ?? this.#deps.config.notify, false);
    this.#timer = setInterval(() => this.#reload(), RELOAD_EVERY_MS);
  }

  stop(): void {
    clearInterval(this.#timer);
    for (const delivery of this.#deliveries.values()) delivery.stop();
  }

  status(): ReceiversStatus {
    return { items: [...this.#deliveries.values()].map((one) => one.status()), configProblem: this.#problem ?? null };
  }

  #reload(): void {
    const receivers = this.#readIfChanged();
    if (receivers !== undefined) this.#use(receivers, true);
    const [id = '', ...names] = textOf(join(dirname(this.#deps.config.file), TEST_REQUEST_FILE))
      .split('\n')
      .map((line) => line.trim())
      .filter(Boolean);
    for (const delivery of this.#deliveries.values())
      delivery.check(id !== '' && (names.length === 0 || names.includes(delivery.name)) ? id.slice(0, 100) : undefined);
  }

  /** Undefined also if the file is unusable. */
  #readIfChanged(): readonly Receiver[] | undefined {
    const { config, warn } = this.#deps;
    const text = textOf(config.file);
    if (text === this.#text) return undefined;
    this.#text = text;
    try {
      const { notify } = readNodeConfig(config.file);
      this.#problem = undefined;
      return notify;
    } catch (error) {
      this.#problem = configProblem(error);
      warn('the configuration file is unusable, so the receivers stay as they were', { reason: this.#problem });
      return undefined;
    }
  }

  #use(receivers: readonly Receiver[], isRunning: boolean): void {
    const before = this.#deliveries;
    this.#deliveries = new Map();
    for (const [index, receiver] of receivers.entries()) {
      const [key, name] = [progressName(receiver), receiverName(receiver, index)];
      if (this.#deliveries.has(key)) continue;
      const kept = before.get(key);
      kept?.update(receiver, name);
      const delivery = kept ?? new Delivery(this.#deps, receiver, name);
      this.#deliveries.set(key, delivery);
      if (kept !== undefined) continue;
      delivery.start(isRunning);
      if (isRunning) this.#deps.info('a receiver was added', { receiver: name });
    }
    for (const [key, delivery] of before) {
      if (this.#deliveries.has(key)) continue;
      delivery.remove();
      this.#deps.info('a receiver was removed', { receiver: delivery.name });
    }
  }
}

function textOf(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}

/** Anybody may read the status. A syntax error can quote the file, and a misplaced URL is reported as the name of a field. */
function configProblem(error: unknown): string {
  if (!isChainError(error, 'CONFIG_INVALID')) return reasonOf(error);
  const { file, line, field, problem } = error.payload;
  const detail = field === '' ? 'it is not a valid NodeConfig' : `${field.replace(/:\/\/.*/s, '://...')}: ${problem}`;
  return `${file}, line ${line}: ${detail}`;
}
