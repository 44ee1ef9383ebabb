import { algorithmOf } from '../../codec/sshsig.ts';
import { verifierOf } from '../../ledger/signature.ts';
import type { PublicKeyHex } from '../../types/brand.ts';
import type { Member, Validator } from '../../types/chain.ts';
import type { KeyRotationPayload, MemberKeyPayload, NodeKeyPurpose } from './types.ts';
import { canonicalJson, concatBytes, fromBase64, utf8Encode } from '../../codec/index.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { memberOf, organisation, validatorById } from '../../execution/active-config.ts';
import { done, type Execution, type Outcome } from '../../execution/execution.ts';
import { keysInUse } from './keys-in-use.ts';
import { orgKey } from '../../execution/state-keys.ts';
import { noteFormerKey } from './member-keys.ts';
import { noteRotation } from './validators/node-rotations.ts';
import { isReplicated, KEYS_ARE_SHARED } from './validators/replicas.ts';
import { changeSet } from './validators/validator-sets.ts';
import { withoutEndedPasskeys } from '../../governance/members/passkeys.ts';

const DOMAIN = utf8Encode('kubectl-chain/key-rotation/v1\0');

const FIELD = { tx: 'txKey', checkpoint: 'checkpointKey', tls: 'tlsKey' } as const satisfies Record<
  NodeKeyPurpose,
  keyof Validator
>;

export interface Rotation {
  readonly chain: string;
  /** A node's id, or `<organisation>/<member>`. */
  readonly owner: string;
  readonly purpose: NodeKeyPurpose | 'member';
  readonly from: PublicKeyHex;
  readonly to: PublicKeyHex;
}

/** Both keys sign these bytes if one replaces the other: "kubectl-chain/key-rotation/v1" 0x00 RFC 8785 of the rotation. */
export function rotationBytes({ chain, owner, purpose, from, to }: Rotation): Uint8Array {
  return concatBytes(DOMAIN, canonicalJson({ chain, owner, purpose, from, to }));
}

/**
 * A node replaces one of its own keys; the new one is valid from the next height on. Only a vote can replace its vote
 * key, so that no node decides alone which key signs at which height. Throws LEDGER_KEY_ROTATION,
 * LEDGER_ROTATION_LIMIT, GOVERNANCE_SET_PENDING.
 */
export function executeKeyRotation(x: Execution, payload: KeyRotationPayload): Outcome {
  const { node, purpose, from, to, proofs } = payload;
  const refuse = (reason: string): ChainError => new ChainError('LEDGER_KEY_ROTATION', { owner: node, reason });
  const validator = validatorById(x.validators, node);
  if (isReplicated(x.docs)) throw refuse(KEYS_ARE_SHARED);
  const field = FIELD[purpose];
  if (validator[field] !== from) throw refuse(`its current ${purpose} key is a different one`);
  checkNewKey(x, to, refuse);
  const bytes = rotationBytes({ chain: x.chain.hash, owner: node, purpose, from, to });
  for (const [key, proof] of [
    [from, proofs.from],
    [to, proofs.to],
  ] as const) {
    if (!x.chain.verifyEd25519(key, bytes, fromBase64(proof)))
      throw refuse(`the signature of key ${key} is missing or invalid`);
  }
  noteRotation(x, validator);
  changeSet(
    x,
    x.validators.map((other) => (other.id === node ? { ...other, [field]: to } : other)),
    [],
  );
  return done();
}

/** A member replaces its key, with immediate effect. Signatures of the old key stay valid. Throws LEDGER_KEY_ROTATION. */
export function executeMemberKey(x: Execution, payload: MemberKeyPayload): Outcome {
  const { org: name, member: who, to, proof } = payload;
  const owner = `${name}/${who}`;
  const refuse = (reason: string): ChainError => new ChainError('LEDGER_KEY_ROTATION', { owner, reason });
  const member = memberOf(x.docs, name, who);
  checkNewKey(x, to, refuse);
  const bytes = rotationBytes({ chain: x.chain.hash, owner, purpose: 'member', from: member.key, to });
  const signature = fromBase64(proof);
  if (!verifierOf(x.chain, algorithmOf(signature))(to, bytes, signature))
    throw refuse(`the signature of key ${to} is missing or invalid`);
  const org = organisation(x.docs, name);
  if (org === undefined) throw refuse('the organisation does not exist');
  noteFormerKey(x, name, member);
  const members = org.members.map((other): Member => (other.name === who ? { ...other, key: to } : other));
  x.docs.put(orgKey(name), withoutEndedPasskeys({ ...org, members }));
  return done();
}

function checkNewKey(x: Execution, key: PublicKeyHex, refuse: (reason: string) => ChainError): void {
  if (!x.chain.isRegistrableKey(key)) throw refuse(`${key} is not a valid public key`);
  if (keysInUse(x).has(key)) throw refuse(`${key} is already in use`);
}
