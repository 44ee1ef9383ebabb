import type { Hash } from '../types/brand.ts';
import { ChainError } from '../errors/chain-error.ts';
import { versionHash } from '../ledger/version-hash.ts';
import type { ChainView } from './execution.ts';

/**
 * Compare-and-swap: throws GOVERNANCE_CONFIG_CONFLICT unless the current version is the one that was voted on; null
 * means that there must be none.
 */
export function checkReplaces(type: string, name: string, present: Hash | undefined, replaces: Hash | null): void {
  if ((present ?? null) !== replaces) throw new ChainError('GOVERNANCE_CONFIG_CONFLICT', { type, name });
}

export function versionAt(x: ChainView, thing: Parameters<typeof versionHash>[1] | undefined): Hash | undefined {
  return thing === undefined ? undefined : versionHash(x.chain.sha256, thing);
}

export function invalidConfig(type: string, reason: string): ChainError<'GOVERNANCE_CONFIG_INVALID'> {
  return new ChainError('GOVERNANCE_CONFIG_INVALID', { type, reason });
}
