/**
 * Every replica holds the key files of replica 0, and derives its own keys from that vote key. So the backup of any replica can restore each of them.
 * The derivation is part of the stored format: with another one, no replica would have its registered keys.
 */
import { hkdfSync } from 'node:crypto';
import { signerFromSeed } from '../crypto/index.ts';
import type { Validator } from '../types/chain.ts';

const PURPOSES = ['voteKey', 'txKey', 'tlsKey', 'checkpointKey'] as const satisfies readonly (keyof Validator)[];
type Purpose = (typeof PURPOSES)[number];

const SEED_BYTES = 32;

export const replicaSeed = (voteSeed: Uint8Array, replica: number, purpose: Purpose): Uint8Array =>
  new Uint8Array(hkdfSync('sha256', voteSeed, 'kubectl-chain/replica/v1', `${replica}/${purpose}`, SEED_BYTES));

export function replicaPublicKeys(voteSeed: Uint8Array, replica: number): Pick<Validator, Purpose> {
  const keys = PURPOSES.map((purpose) => [purpose, signerFromSeed(replicaSeed(voteSeed, replica, purpose)).publicKey]);
  return Object.fromEntries(keys) as Pick<Validator, Purpose>;
}
