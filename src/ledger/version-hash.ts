import type { Amendment } from '../modules/amendments/types.ts';
import type { Hash } from '../types/brand.ts';
import type {
  ChainParams,
  ConfigPolicy,
  UserBinding,
  ClusterRecord,
  Member,
  Organisation,
  Replicas,
  Team,
  Validator,
} from '../types/chain.ts';
import type { Sha256 } from '../ports/crypto.ts';
import type { Brake } from '../modules/emergency/types.ts';
import type { ExpectedHook } from '../modules/findings/types.ts';
import type { Tariff } from '../modules/metering/types.ts';
import type { PolicySpec } from '../governance/policy.ts';
import { canonicalText } from '../codec/index.ts';
import { domainHashHex } from './domain-hash.ts';
import type { AccessGrant } from '../modules/access/types.ts';

/**
 * The value for `replaces` of a configuration change (compare-and-swap): it identifies the version that was read before the vote. A policy is
 * identified by its digest, everything else by SHA-256("kubectl-chain/version/v1" 0x00 RFC 8785 of the value itself).
 */
export function versionHash(
  sha256: Sha256,
  thing:
    | ClusterRecord
    | UserBinding
    | Member
    | Team
    | NonNullable<Organisation['committee']>
    | ChainParams
    | ConfigPolicy
    | ExpectedHook
    | Validator
    | Replicas
    | Brake
    | AccessGrant
    | Amendment
    | Tariff,
): Hash {
  return domainHashHex(sha256, 'version', canonicalText(thing));
}

/** Digest of a policy: its name and its canonical spec (`parsePolicySpec`), so that the same rule with another name is a different policy. */
export function policyDigest(sha256: Sha256, name: string, spec: PolicySpec): Hash {
  return domainHashHex(sha256, 'policy', canonicalText({ name, spec }));
}
