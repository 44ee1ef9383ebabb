import { faultyMax } from '../../math/quorum.ts';
import { batchSignBytes } from '../../modules/store/batch-signature.ts';
import type { VerifyEd25519 } from '../../ports/crypto.ts';
import type { PeerNetwork } from '../../ports/network.ts';
import type { Hash, ValidatorId } from '../../types/brand.ts';
import type { Validator } from '../../types/chain.ts';
import type { StoreApplication } from '../state/application.ts';
import { approvalBytes, type Signature } from '../state/batch.ts';
import { decodeAnswer, encodeRequest, type Objection } from './signer.ts';

const askAllAfterMs = 50;
const requestTimeoutMs = 4_000;

export interface CollectorDeps {
  readonly chain: Hash;
  readonly self: ValidatorId;
  readonly app: Pick<StoreApplication, 'validators'>;
  readonly network: Pick<PeerNetwork, 'request' | 'connected'>;
  readonly sign: (message: Uint8Array) => Uint8Array;
  readonly verify: VerifyEd25519;
}

/** Too few signed. */
export interface Unsigned {
  readonly objections: readonly Objection[];
  /** Why others gave no verdict. */
  readonly failures: readonly string[];
}

/** Gets the signatures of f other validators for a batch of this node. */
export class SignatureCollector {
  readonly #deps: CollectorDeps;
  /** They signed the last batch, and are asked first. */
  #preferred: readonly ValidatorId[] = [];

  constructor(deps: CollectorDeps) {
    this.#deps = deps;
  }

  /** The sender signs last: until then no peer can make a valid batch of it, so a refusal is final. */
  async collect(body: Uint8Array, hash: Hash): Promise<Signature[] | Unsigned> {
    const { chain, self, app, sign } = this.#deps;
    const needed = faultyMax(app.validators.length);
    const others = needed === 0 ? [] : await this.#ask(body, hash, needed);
    if (!Array.isArray(others)) return others;
    this.#preferred = others.map(({ validator }) => validator);
    return [{ validator: self, signature: sign(approvalBytes(chain, hash)) }, ...others];
  }

  #ask(body: Uint8Array, hash: Hash, needed: number): Promise<Signature[] | Unsigned> {
    const { chain, self, app, network, sign, verify } = this.#deps;
    const org = app.validators.find(({ id }) => id === self)?.org;
    if (org === undefined) return Promise.resolve({ objections: [], failures: ['this node is not a validator'] });
    const request = encodeRequest(sign(batchSignBytes(chain, org, hash)), body);
    const connected = network.connected();
    const rank = ({ id }: Validator): number => Number(!this.#preferred.includes(id));
    const unasked = app.validators.filter(({ id }) => connected.includes(id)).sort((a, b) => rank(a) - rank(b));
    const signatures: Signature[] = [];
    const objections: Objection[] = [];
    const failures: string[] = [];
    const { promise, resolve } = Promise.withResolvers<Signature[] | Unsigned>();
    let open = unasked.length;
    const answered = ({ id, voteKey }: Validator, answer: Uint8Array | Objection | Error): void => {
      open -= 1;
      if (answer instanceof Uint8Array && verify(voteKey, approvalBytes(chain, hash), answer))
        signatures.push({ validator: id, signature: answer });
      else {
        if (answer instanceof Error) failures.push(answer.message);
        else if (answer instanceof Uint8Array) failures.push(`the signature of ${id} is not valid`);
        else objections.push(answer);
        ask(unasked.length);
      }
      if (signatures.length >= needed) resolve(signatures.slice(0, needed));
      // Among f+1 who object, one is honest.
      else if (open === 0 || objections.length > needed) resolve({ objections, failures });
    };
    const ask = (count: number): void => {
      for (const peer of unasked.splice(0, count))
        void network
          .request(peer.id, 'sign', request, requestTimeoutMs)
          .then(decodeAnswer)
          .catch((error: Error) => error)
          .then((answer) => answered(peer, answer));
    };
    if (open < needed) return Promise.resolve({ objections, failures: ['too few peers are connected'] });
    const timer = setTimeout(() => ask(unasked.length), askAllAfterMs);
    ask(needed);
    return promise.finally(() => clearTimeout(timer));
  }
}
