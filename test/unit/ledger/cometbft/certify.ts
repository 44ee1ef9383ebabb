import { fromHex, toHex } from '../../../../src/codec/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { blockReference, precommitsOf } from '../../../../src/ledger/cometbft/commit.ts';
import { bytesField } from '../../../../src/ledger/cometbft/protobuf.ts';
import { leafHash, nodeHash } from '../../../../src/ledger/log/merkle.ts';
import type { Signer } from '../../../../src/ports/crypto.ts';
import type { Hash } from '../../../../src/types/brand.ts';
import type { Certificate, CometCommit, CometPosition } from '../../../../src/types/chain.ts';

const { sha256 } = nativeBackend;
const hashOf = (text: string): Hash => toHex(sha256(text)) as Hash;

/** A certificate of algorithm 2 without CometBFT. `signers` are in the order of the set; undefined does not sign. `recorded.test.ts` has real ones. */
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
    ...position,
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
  return { ...at, signatures, comet };
}
