import { nativeBackend } from '../crypto/index.ts';
import { validatorsHashOf, verifyCertificateAt, type LoadedGenesis } from '../ledger/index.ts';
import type { TreeSource } from '../ports/state.ts';
import { storedSets } from '../replica/blocks/stored-sets.ts';
import type { Hash } from '../types/brand.ts';
import type { BlockHeader, Certificate, Validator } from '../types/chain.ts';
import { signBytes } from '../vote-formats.ts';

/** Throws unless a quorum of the validators that the header names has signed the certificate. */
export type QuorumCheck = (certificate: Certificate, header: BlockHeader) => void;

/** Every validator set that the state names, and always that of the genesis. The caller must prove that a set had a say. */
export function validatorSetsOf(
  state: TreeSource,
  { genesis }: LoadedGenesis,
): ReadonlyMap<Hash, readonly Validator[]> {
  const sets = [genesis.validators, ...storedSets(state).map(({ validators }) => validators)];
  return new Map(sets.map((validators) => [validatorsHashOf(validators, nativeBackend.sha256), validators]));
}

export function quorumCheckOf(state: TreeSource, genesis: LoadedGenesis): QuorumCheck {
  const byHash = validatorSetsOf(state, genesis);
  const crypto = { ...nativeBackend, precommitBytes: signBytes };
  return (certificate, { validatorsHash }) => {
    const validators = byHash.get(validatorsHash);
    if (validators === undefined) throw new Error(`the validator set ${validatorsHash} is not in the node database`);
    verifyCertificateAt(certificate, validators, genesis.hash, crypto, certificate.comet);
  };
}
