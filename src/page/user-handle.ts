/** A device stores this value with a passkey, and returns it at each login. It has at most 64 bytes, which is too little for some names. */
import { hash, randomBytes } from 'node:crypto';
import type { Organisation } from '../types/chain.ts';

const PART_BYTES = 16;

const prefixOf = (name: string): Buffer => hash('sha256', name, 'buffer').subarray(0, PART_BYTES);

/** With the same handle, a device would overwrite the member's working passkey before the chain has accepted the new one. */
export const newUserHandle = (name: string): string =>
  Buffer.concat([prefixOf(name), randomBytes(PART_BYTES)]).toString('base64url');

/** Anybody can attempt a login, so it must not hash every name again. */
const namesByPrefix = new WeakMap<Organisation, ReadonlyMap<string, string>>();

export function nameBehind(handle: Uint8Array, org: Organisation): string | undefined {
  const index = () => new Map(org.members.map(({ name }) => [prefixOf(name).toHex(), name]));
  return namesByPrefix.getOrInsertComputed(org, index).get(handle.subarray(0, PART_BYTES).toHex());
}
