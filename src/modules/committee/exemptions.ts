import { canonicalText } from '../../codec/index.ts';
import { leavingUsers, withoutUsers, type ExemptionChange } from '../../governance/exemptions.ts';
import { parseExemptions, parsePolicySpec } from '../../governance/policy-parse.ts';
import type { PolicySpec, Selector } from '../../governance/policy.ts';
import { digestsOfPolicy } from '../../governance/requirement.ts';
import { policyDigest } from '../../ledger/version-hash.ts';
import { invalidConfig } from '../../execution/config-refusal.ts';
import type { Execution } from '../../execution/execution.ts';
import { policyKey, policyVersionKey, type PolicyDocument } from '../../execution/state-keys.ts';
import type { ConfigChanges } from '../../types/config-change.ts';

/** A proposal outlives this many votes on the exemptions or deployers of its policy. */
const FORMER_DIGESTS_MAX = 32;

/** It names no version of the policy, so that the exemptions of several controllers can be open at once, and pass in any order. */
export function putExemptions(x: Execution, change: ConfigChanges['exemption-put']): void {
  const { type, policy: name, delayMs } = change;
  const before = x.docs.get(policyKey(name));
  if (before === undefined) throw invalidConfig(type, `there is no policy ${name}`);
  const exemptions = parseExemptions(change, x.appVersion);
  // Otherwise it could bring back an exemption that a later vote has removed.
  if (delayMs !== undefined && !onlyRemovesUsers(exemptions))
    throw invalidConfig(type, 'a change with a delay may only remove users from exemptions');
  // Another vote may have replaced the entry with one that this vote would leave in force.
  if (delayMs === undefined && !includesAll(before.spec.exclude, exemptions.removed))
    throw invalidConfig(type, `policy ${name} does not have the exemption that this change removes`);
  putKeepingProposals(x, before, parsePolicySpec(withExemptions(before.spec, exemptions, delayMs), x.appVersion));
}

function includesAll(entries: readonly Selector[], wanted: readonly Selector[]): boolean {
  const present = new Set(entries.map((entry) => canonicalText(entry)));
  return wanted.every((entry) => present.has(canonicalText(entry)));
}

export function onlyRemovesUsers(change: ExemptionChange): boolean {
  const leaving = leavingUsers(change);
  const left = withoutUsers(change.removed, leaving);
  return leaving.length > 0 && includesAll(left, change.added) && includesAll(change.added, left);
}

/** For a new version that asks for the same votes on the same changes. */
export function putKeepingProposals(x: Execution, before: PolicyDocument, spec: PolicySpec): void {
  const { name } = before;
  const digest = policyDigest(x.chain.sha256, name, spec);
  const formerDigests = digestsOfPolicy(before).slice(0, FORMER_DIGESTS_MAX);
  x.docs.put(policyKey(name), { ...before, spec, digest, formerDigests });
  x.docs.put(policyVersionKey(digest), { name, spec, digest });
}

/**
 * Adding an entry that is there, or removing one that is not, has no effect. Other votes may edit the entries during a
 * delay, so a change with one takes its users out of all entries that name them by then.
 */
export function withExemptions(spec: PolicySpec, change: ExemptionChange, delayMs?: number): PolicySpec {
  const isDelayed = delayMs !== undefined;
  const all = isDelayed ? withoutUsers(spec.exclude, leavingUsers(change)) : [...spec.exclude, ...change.added];
  const entries = new Map(all.map((entry) => [canonicalText(entry), entry]));
  if (!isDelayed) for (const entry of change.removed) entries.delete(canonicalText(entry));
  return { ...spec, exclude: [...entries.values()] };
}
