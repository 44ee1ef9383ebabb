import { toBase64 } from '../../codec/index.ts';
import { isChainError } from '../../errors/chain-error.ts';
import { registry } from '../../errors/registry.ts';
import { rotationBytes } from '../../modules/committee/key-rotation.ts';
import type { Hash, ValidatorId } from '../../types/brand.ts';
import type { Validator } from '../../types/chain.ts';
import type { KeyRotationPayload, NodeKeyPurpose } from '../../modules/committee/types.ts';
import type { RotatingKey } from '../../config/rotating-key.ts';
import type { SubmitOutcome } from '../pool/submitter.ts';
import type { PolledDuty } from './poller.ts';

/** As long as an admission may take: after this time, everything signed with the old key is in a block, or never will be. */
const drainMs = 9_000;
/** After the chain has refused a rotation as one too many. Each attempt holds back admissions for a moment. */
const limitedMs = 600_000;

type Rotation = Pick<KeyRotationPayload, 'purpose' | 'from' | 'to' | 'proofs'>;

interface Deps {
  readonly chain: Hash;
  readonly self: ValidatorId;
  readonly keys: Readonly<Record<Exclude<NodeKeyPurpose, 'tls'>, RotatingKey>>;
  /** As registered for the next height; undefined while this node is not a validator. */
  readonly registered: () => Validator | undefined;
  readonly gate: SigningGate;
  readonly publish: (rotation: Rotation) => Promise<SubmitOutcome>;
  readonly now: () => number;
  readonly info: (message: string, details: object) => void;
  readonly warn: (message: string, details: object) => void;
}

/**
 * Activates this node's next keys when their files exist. The node registers the key on the chain, signed by both keys, and signs with the new one
 * from the next height on. While the transaction key changes, the node signs nothing that could only be in a block after the change, so no admission
 * fails because of it.
 */
export class KeyRotations implements PolledDuty {
  readonly #deps: Deps;
  #retryMs = 0;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  async check(): Promise<void> {
    try {
      await this.#one('tx', 'txKey');
      await this.#one('checkpoint', 'checkpointKey');
    } catch (error) {
      if (!isChainError(error)) throw error;
      this.#deps.warn('could not rotate a key yet', { reason: error.message });
    }
  }

  async #one(purpose: 'tx' | 'checkpoint', field: 'txKey' | 'checkpointKey'): Promise<void> {
    const { keys, registered, gate, publish, info, warn, now, self, chain } = this.#deps;
    const key = keys[purpose];
    key.check();
    const from = registered()?.[field];
    if (from === undefined) return;
    if (key.settle(from)) return info('the next key is active', { purpose, key: from });
    const [old, next] = [key.of(from), key.after(from)];
    if (old === undefined || next === undefined || now() < this.#retryMs) return;
    const { publicKey: to } = next;
    const bytes = rotationBytes({ chain, owner: self, purpose, from, to });
    const proofs = { from: toBase64(old.sign(bytes)), to: toBase64(next.sign(bytes)) };
    const rotate = (): Promise<SubmitOutcome> => publish({ purpose, from, to, proofs });
    const outcome = await (purpose === 'tx' ? gate.whileClosed(drainMs, rotate) : rotate());
    if (outcome.kind !== 'rejected' || outcome.code !== 'LEDGER_ROTATION_LIMIT') return;
    this.#retryMs = now() + limitedMs;
    warn('could not rotate a key yet', { purpose, reason: outcome.message, remedy: registry[outcome.code].remedy });
  }
}

/**
 * Everything that is signed with the transaction key passes this gate. It is inside until it is in a block, where its signature was verified for the
 * last time, or until its outcome is known. A first witness that waits for the other one does not need the key any more.
 */
export class SigningGate {
  #inside = 0;
  #opened: Promise<void> = Promise.resolve();
  #onEmpty: (() => void) | undefined;

  /** Resolves while the gate is open. */
  get opened(): Promise<void> {
    return this.#opened;
  }

  /** `body` is inside until it calls `leave`, or ends. */
  async pass<T>(body: (leave: () => void) => Promise<T>): Promise<T> {
    await this.#opened;
    this.#inside += 1;
    let isInside = true;
    const leave = (): void => {
      if (!isInside) return;
      isInside = false;
      this.#inside -= 1;
      if (this.#inside === 0) this.#onEmpty?.();
    };
    try {
      return await body(leave);
    } finally {
      leave();
    }
  }

  /** Closes the gate while `body` runs. `body` starts when nobody is inside, or after `drainMs`. */
  async whileClosed<T>(drainMs: number, body: () => Promise<T>): Promise<T> {
    let open = (): void => undefined;
    this.#opened = new Promise((resolve) => (open = resolve));
    let timer: NodeJS.Timeout | undefined;
    try {
      if (this.#inside > 0) {
        await new Promise<void>((resolve) => {
          this.#onEmpty = resolve;
          timer = setTimeout(resolve, drainMs);
        });
      }
      return await body();
    } finally {
      clearTimeout(timer);
      this.#onEmpty = undefined;
      open();
    }
  }
}
