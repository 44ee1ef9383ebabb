import type { Logger } from 'pino';
import { nativeBackend } from '../../crypto/index.ts';
import { ChainError, isChainError } from '../../errors/chain-error.ts';
import { signedLine, signTransaction } from '../../ledger/index.ts';
import type { Application } from '../../ports/application.ts';
import type { Signer } from '../../ports/crypto.ts';
import type { LedgerReader } from '../../ports/ledger-reader.ts';
import type { Hash, ValidatorId } from '../../types/brand.ts';
import type { Validator } from '../../types/chain.ts';
import type { Payload } from '../../types/transaction.ts';
import type { RotatingKey } from '../../config/rotating-key.ts';
import { SigningGate } from './key-rotation.ts';
import type { SubmitOutcome, Submitter } from '../pool/submitter.ts';

/** Long enough to survive a lost quorum of a few minutes. */
const lifeMs = 5 * 60_000;
const waitMs = 10_000;

/** Omit for each member of a union. */
type Unsigned<P> = P extends Payload ? Omit<P, 'v' | 'alg' | 'chain' | 'notAfterMs' | 'node'> : never;

interface Deps {
  readonly chain: Hash;
  readonly self: ValidatorId;
  readonly key: RotatingKey;
  readonly app: Pick<Application, 'info' | 'signedHere'> & Pick<LedgerReader, 'joiners'>;
  readonly submitter: Pick<Submitter, 'submit'>;
  /** Throws LEDGER_RULES if these rules do not know the transaction. */
  readonly checkRules: (appVersion: number, payload: Payload) => void;
  readonly log: Logger;
}

/** Transactions of this node itself, signed with the transaction key that the chain registers for it. */
export class OwnTransactions {
  /** Closed while that key changes. */
  readonly gate = new SigningGate();
  readonly #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /**
   * Signs and submits; callers usually check the state afterwards instead of the outcome. Refused with NODE_NOT_READY if this node does not have the
   * registered key, for example while it catches up with a chain that it joins.
   */
  async submit(content: Unsigned<Payload>): Promise<SubmitOutcome> {
    // While the key changes, only the change itself is signed; everything else waits and is signed with the next key.
    if (content.kind !== 'key-rotation') await this.gate.opened;
    const { chain, self, app, submitter, checkRules, log } = this.#deps;
    const nowMs = Date.now();
    const payload = {
      v: 1,
      alg: 'ed25519',
      chain,
      notAfterMs: Math.max(nowMs, app.info().timeMs) + lifeMs,
      node: self,
      ...content,
    } as Payload;
    let outcome: SubmitOutcome;
    try {
      // The duties of a node do not ask for the version of the rules, so what these cannot read yet is held back here.
      checkRules(app.info().appVersion, payload);
      // The check accepts a tick only at the height that it names, but a later block may still need it.
      const waitFor = content.kind === 'tick' ? 'inclusion' : 'duty';
      outcome = await submitter.submit(this.sign(payload), nowMs + waitMs, waitFor);
    } catch (error) {
      if (!isChainError(error, 'NODE_NOT_READY') && !isChainError(error, 'LEDGER_RULES')) throw error;
      outcome = { kind: 'rejected', code: error.code, message: error.message };
    }
    if (outcome.kind === 'rejected')
      log.debug(
        { kind: content.kind, code: outcome.code, reason: outcome.message },
        'a transaction of this node was refused',
      );
    return outcome;
  }

  /**
   * Signs and submits. `payload` is called when the node may sign, so what it reads from the state fits the key. The key does not change until
   * `onIncluded` is called or the outcome is known. The submission checks the form, so this method does not check it again, which saves time.
   */
  signed(
    payload: () => Payload,
    submit: (tx: Uint8Array, onIncluded: () => void) => Promise<SubmitOutcome>,
  ): Promise<SubmitOutcome> {
    return this.gate.pass((leave) => {
      const signer = this.#signer();
      const tx = signedLine(payload(), signer, nativeBackend.sha256);
      this.#deps.app.signedHere(tx, signer.publicKey);
      return submit(tx, leave);
    });
  }

  /** Signs with the key that the chain registers for the next height. Throws NODE_NOT_READY if this node does not have it. */
  sign(payload: Payload): Uint8Array {
    return signTransaction(payload, this.#signer(), nativeBackend.sha256);
  }

  #signer(): Signer {
    const signer = this.#deps.key.of(this.registered()?.txKey);
    if (signer === undefined)
      throw new ChainError('NODE_NOT_READY', {
        reason: 'its transaction key differs from the key that is registered on the chain',
      });
    return signer;
  }

  /** This node's entry on the chain, as a validator or as a future one. */
  registered(): Validator | undefined {
    const { app, self } = this.#deps;
    const known = app.info().validators.find(({ id }) => id === self);
    return known ?? app.joiners().find(({ validator }) => validator.id === self)?.validator;
  }
}
