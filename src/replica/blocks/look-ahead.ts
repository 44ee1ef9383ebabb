import { verifyCertificate } from '../../vote-formats.ts';
import type { Application } from '../../ports/application.ts';
import type { SignedBytes, VerifyEd25519 } from '../../ports/crypto.ts';
import type { Hash } from '../../types/brand.ts';
import type { Certificate, DecidedBlock } from '../../types/chain.ts';
import { isPeersFault } from './blame.ts';

/**
 * Number of signatures that may be verified ahead, in addition to those of one block: about 30 ms of work for one thread, so that a thread that waits
 * for a CPU delays nobody. `VerifiedAhead` remembers more.
 */
const aheadMax = 256;

interface Deps {
  readonly app: Pick<Application, 'info' | 'signatureOf'>;
  readonly chain: Hash;
  readonly ahead: (batch: readonly SignedBytes[]) => Promise<void>;
}

/**
 * Lets another thread verify the signatures of the next blocks while this one executes. This decides nothing: the expected signer may have changed by
 * then, and a signature that was not found valid is verified again where it matters.
 */
export class LookAhead {
  readonly #deps: Deps;
  readonly #range: readonly DecidedBlock[];
  readonly #begun: { readonly signatures: number; readonly known: Promise<void> }[] = [];
  #ahead = 0;

  constructor(deps: Deps, range: readonly DecidedBlock[]) {
    this.#deps = deps;
    this.#range = range;
  }

  /** Call it for each index in order. Resolves when the signatures of its block are verified. Throws errors of this node's own store. */
  async ready(at: number): Promise<void> {
    if (this.#begun.length <= at || this.#ahead < aheadMax / 2) this.#begin();
    const begun = this.#begun[at];
    await begun?.known;
    this.#ahead -= begun?.signatures ?? 0;
  }

  /** Signatures of several blocks at once, because waking another thread costs as much as verifying some signatures. */
  #begin(): void {
    const { app, ahead } = this.#deps;
    const signed: SignedBytes[] = [];
    const counts: number[] = [];
    do {
      const next = this.#range[this.#begun.length + counts.length];
      if (next === undefined) break;
      const before = signed.length;
      // Blocks that are applied already are not executed again.
      if (next.block.header.height > app.info().height)
        signed.push(...this.#votesOf(next.certificate), ...next.block.txs.flatMap((tx) => app.signatureOf(tx) ?? []));
      counts.push(signed.length - before);
    } while (this.#ahead + signed.length < aheadMax);
    this.#ahead += signed.length;
    const known = ahead(signed);
    this.#begun.push(...counts.map((signatures) => ({ signatures, known })));
  }

  /** Runs the real check with a verifier that only records what it is asked. */
  #votesOf(certificate: Certificate): readonly SignedBytes[] {
    const { app, chain } = this.#deps;
    const voteKeys = app.info().validators.map(({ voteKey }) => voteKey);
    const votes: SignedBytes[] = [];
    const verify = (...[publicKey, message, signature]: Parameters<VerifyEd25519>): boolean => {
      votes.push({ publicKey, message, signature });
      return true;
    };
    try {
      verifyCertificate({ chain, voteKeys, verify, comet: certificate.comet }, certificate);
    } catch (error) {
      if (!isPeersFault(error)) throw error;
    }
    return votes;
  }
}
