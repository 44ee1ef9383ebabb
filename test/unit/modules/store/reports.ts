import { toBase64 } from '../../../../src/codec/index.ts';
import { signBytes } from '../../../../src/consensus/sign-bytes.ts';
import { encodeCertificate } from '../../../../src/ledger/certificate.ts';
import { blockIdOf } from '../../../../src/ledger/header.ts';
import { batchSignBytes } from '../../../../src/modules/store/batch-signature.ts';
import { STORE_KEY } from '../../../../src/modules/store/state-keys.ts';
import { stateDocument } from '../../../../src/replica/state-document.ts';
import type { Hash, Height, OrgId, Round, ValidatorId } from '../../../../src/types/brand.ts';
import { hashOf, sha256, signerByKey, type TestChain } from '../../state-machine/test-chain.ts';

const storeChainOf = ({ app }: TestChain): Hash => stateDocument(app, STORE_KEY)?.chain ?? hashOf('none');

/** A block of the store that this many validators have decided. */
export function anchorOf(chain: TestChain, height: number, signers = Infinity, id = storeChainOf(chain)) {
  const header = { ...chain.blocks.at(-1)!.block.header, chain: id, height: height as Height };
  const vote = { height: header.height, round: 1 as Round, blockId: blockIdOf(header, sha256) };
  const message = signBytes(id, { type: 'precommit', ...vote });
  const signatures = chain.app
    .validators()
    .slice(0, signers)
    .map(({ voteKey }, validator) => ({ validator, signature: signerByKey(voteKey).sign(message) }));
  const certificate = toBase64(encodeCertificate({ ...vote, signatures }));
  return { kind: 'store-anchor', node: 'alpha' as ValidatorId, header, certificate } as const;
}

/** Delta has signed a block of the store, and nil; the second on this chain. */
export function doubleSigningOf(chain: TestChain, height: number, other = storeChainOf(chain)) {
  const vote = (id: Hash, blockId: Hash | null) => {
    const bytes = signBytes(id, { type: 'precommit', height: height as Height, round: 0 as Round, blockId });
    const { voteKey } = chain.app.validators().find(({ org }) => org === 'delta')!;
    return { bytes: toBase64(bytes), signature: toBase64(signerByKey(voteKey).sign(bytes)) };
  };
  const [first, second] = [vote(storeChainOf(chain), hashOf('block')), vote(other, null)];
  return { kind: 'evidence', node: 'alpha' as ValidatorId, validator: 'delta' as ValidatorId, first, second } as const;
}

/** Of a batch that gamma sent, with the signature of `signer`. */
export function refusalOf(chain: TestChain, node: string, batch: Hash, signer = 'gamma') {
  const sender = 'gamma' as OrgId;
  const { voteKey } = chain.app.validators().find(({ org }) => org === signer)!;
  const signature = toBase64(signerByKey(voteKey).sign(batchSignBytes(storeChainOf(chain), sender, batch)));
  return { kind: 'store-refusal', node: node as ValidatorId, sender, batch, signature, reason: 'no record' } as const;
}
