import { ed25519 } from '@noble/curves/ed25519.js';
import { bytesToNumberLE, numberToBytesLE } from '@noble/curves/utils.js';
import { sha512 } from '@noble/hashes/sha2.js';
import { concatBytes, fromHex, toHex } from '../../../../src/codec/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { blockReference, precommitsOf } from '../../../../src/ledger/cometbft/commit.ts';
import { bytesField } from '../../../../src/ledger/cometbft/protobuf.ts';
import { leafHash, nodeHash } from '../../../../src/ledger/log/merkle.ts';
import type { Signer } from '../../../../src/ports/crypto.ts';
import type { Hash, PublicKeyHex } from '../../../../src/types/brand.ts';
import type { Certificate, CometCommit, CometPosition } from '../../../../src/types/chain.ts';

const { sha256 } = nativeBackend;
const hashOf = (text: string): Hash => toHex(sha256(text)) as Hash;

/** A certificate of algorithm 2 without CometBFT. `signers` are in the order of the set; undefined does not sign. `recorded.ts` has a real one. */
export function cometCertificate(
  chain: Hash,
  at: Pick<Certificate, 'height' | 'round' | 'blockId'>,
  position: CometPosition,
  signers: readonly (Signer | undefined)[],
): Certificate & { readonly comet: CometCommit } {
  const [bodyHash, ...path] = ['body', '7', '4-5', '0-3', '8-13'].map(hashOf) as [Hash, Hash, Hash, Hash, Hash];
  const reference = sha256(blockReference(at.height, at.blockId));
  const data = nodeHash(sha256, leafHash(sha256, reference), leafHash(sha256, fromHex(bodyHash)));
  const root = path.reduce(
    (node, other, i) =>
      i === 1 || i === 2 ? nodeHash(sha256, fromHex(other), node) : nodeHash(sha256, node, fromHex(other)),
    leafHash(sha256, bytesField(1, data)),
  );
  const signing = signers.flatMap((signer, validator) => (signer === undefined ? [] : [{ signer, validator }]));
  const comet = {
    fromHeight: position.fromHeight,
    height: position.height,
    block: { hash: toHex(root), partsTotal: 1, partsHash: hashOf('parts') },
    bodyHash,
    path,
    times: signing.map(({ validator }) => ({ seconds: 1_760_000_000 + at.height, nanos: validator })),
  };
  const messages = precommitsOf({ ...at, signatures: [] }, comet, chain, sha256);
  const signatures = signing.map(({ signer, validator }, i) => ({
    validator,
    signature: signer.sign(messages[i] as Uint8Array),
  }));
  return { height: at.height, round: at.round, blockId: at.blockId, signatures, comet };
}

/** With the key of this name, but R is a point of order 8: CometBFT accepts that, and OpenSSL does not. */
export function cofactoredSigner(name: string): Signer {
  const { scalar, pointBytes } = ed25519.utils.getExtendedPublicKey(sha256(`seed of ${name}`));
  const r = fromHex('26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05');
  return {
    publicKey: toHex(pointBytes) as PublicKeyHex,
    sign(message) {
      const k = bytesToNumberLE(sha512(concatBytes(r, pointBytes, message)));
      return concatBytes(r, numberToBytesLE((k * scalar) % ed25519.Point.Fn.ORDER, 32));
    },
  };
}
