import { nativeBackend } from '../crypto/index.ts';
import { validatorsHashOf, verifyCertificateAt, type LoadedGenesis } from '../ledger/index.ts';
import type { TreeSource } from '../ports/state.ts';
import { storedSets } from '../replica/blocks/stored-sets.ts';
import type { BlockHeader, Certificate } from '../types/chain.ts';
import { signBytes } from '../vote-formats.ts';

/** Throws unless a quorum of the validators that the header names has signed the certificate. */
export type QuorumCheck = (certificate: Certificate, header: BlockHeader) => void;

/** Knows every validator set that the state names, and always that of the genesis. */
export function quorumCheckOf(state: TreeSource, { genesis, hash }: LoadedGenesis): QuorumCheck {
  const sets = [genesis.validators, ...storedSets(state).map(({ validators }) => validators)];
  const byHash = new Map(sets.map((validators) => [validatorsHashOf(validators, nativeBackend.sha256), validators]));
  const crypto = { ...nativeBackend, precommitBytes: signBytes };
  return (certificate, { validatorsHash }) => {
    const validators = byHash.get(validatorsHash);
    if (validators === undefined) throw new Error(`the validator set ${validatorsHash} is not in the node database`);
    verifyCertificateAt(certificate, validators, hash, crypto, certificate.comet);
  };
}
