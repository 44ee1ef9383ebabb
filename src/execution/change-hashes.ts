import { changeDigests } from '../codec/change-digest.ts';
import { canonicalText } from '../codec/index.ts';
import type { Sha256 } from '../ports/crypto.ts';
import type { Hash } from '../types/brand.ts';
import type { ChangeAttestation, PerBinding } from '../types/change.ts';
import { domainHashHex } from '../ledger/domain-hash.ts';

/**
 * The hashes of an attested change. Each is computed once, although a transaction is checked, proposed and executed, and kept as long as the decoded
 * transaction.
 */
export class ChangeHashes {
  readonly #sha256: Sha256;
  readonly #digests = new WeakMap<ChangeAttestation, PerBinding>();
  readonly #pairs = new WeakMap<ChangeAttestation, Hash>();

  constructor(sha256: Sha256) {
    this.#sha256 = sha256;
  }

  /** The digests that the attestation must name. */
  digests(attestation: ChangeAttestation): PerBinding {
    const { attributes, commitment } = attestation;
    return remembered(this.#digests, attestation, () => changeDigests(this.#sha256, attributes, commitment));
  }

  pairHash(attestation: ChangeAttestation): Hash {
    return remembered(this.#pairs, attestation, () => pairHashOf(this.#sha256, attestation));
  }
}

function remembered<K extends object, V>(known: WeakMap<K, V>, key: K, compute: () => V): V {
  const found = known.get(key);
  if (found !== undefined) return found;
  const value = compute();
  known.set(key, value);
  return value;
}

/** The parts that must be byte-equal between witnesses; only node, admission UID and notAfterMs may differ. */
function pairHashOf(sha256: Sha256, attestation: ChangeAttestation): Hash {
  const { attributes, commitment, digest, bodyHash, keyId } = attestation;
  return domainHashHex(sha256, 'pair', canonicalText({ attributes, bodyHash, commitment, digest, keyId }));
}
