import { checkCondition } from '../../change/index.ts';
import type { Execution } from '../../execution/execution.ts';
import type { ConfigChanges } from '../../types/config-change.ts';
import { checkPolicyName, parsePolicySpec } from '../../governance/policy-parse.ts';
import { checkReplaces } from '../../execution/config-refusal.ts';
import { organisations, readPolicies } from '../../execution/active-config.ts';
import { policyKey, KEY } from '../../execution/state-keys.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { addToList, listOf, removeFromList } from '../../execution/lists.ts';
import { policiesMax, type Policy, type PolicySpec } from '../../governance/policy.ts';
import { noteAdoption } from '../baselines/adoption.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { policyDigest } from '../../ledger/version-hash.ts';
import { checkOneOwner } from '../../governance/teams/owners.ts';
import { checkNamedMembers } from '../../governance/teams/staffing.ts';
import { canonicalText } from '../../codec/index.ts';
import { freesAllHelmSecrets } from '../../governance/deployers/entries.ts';
import { impliesVotes } from '../../governance/requirement.ts';
import { putKeepingProposals } from './exemptions.ts';

const apartFromDeployers = (spec: PolicySpec): string =>
  canonicalText({ ...spec, deployers: [], exclude: spec.exclude.filter((entry) => !freesAllHelmSecrets(entry)) });

/** An accepted state outlives this many changes of its policy's owner. */
const INHERITED_MAX = 8;

/** Whether the new version only gives up entries for objects without a namespace, as when they move to the policy `cluster-wide`. */
function leavesClusterScope(before: PolicySpec, after: PolicySpec): boolean {
  const kept = new Set([...after.match, ...after.exclude].map((entry) => canonicalText(entry)));
  const match = before.match.filter((entry) => entry.scopes === undefined || kept.has(canonicalText(entry)));
  const exclude = before.exclude.filter((entry) => kept.has(canonicalText(entry)));
  const isNarrower = match.length < before.match.length;
  return isNarrower && apartFromDeployers({ ...before, match, exclude }) === apartFromDeployers(after);
}

/** What runs in a namespace stays accepted when the namespace gets another owner. A later edit that asks for more votes ends that, as it does for any approval. */
function inheritedVotes({ spec, inherited = [] }: Policy, next: PolicySpec): Pick<Policy, 'inherited'> {
  if (spec.mode === 'warn') return {};
  if (spec.owner !== next.owner) return { inherited: [spec.require, ...inherited].slice(0, INHERITED_MAX) };
  return inherited.length > 0 && impliesVotes(spec.require, next.require) ? { inherited } : {};
}

const isSame = (x: Execution, { name, digest }: Policy, rawSpec: unknown): boolean =>
  digest === policyDigest(x.chain.sha256, name, parsePolicySpec(rawSpec, x.appVersion));

export function putPolicy(
  x: Execution,
  { name, spec: rawSpec, replaces }: ConfigChanges['policy-put'],
  proposal: number,
): void {
  checkPolicyName(name);
  const before = x.docs.get(policyKey(name));
  // Two open proposals that govern different namespaces may both bring the same policy `cluster-wide`.
  if (before?.spec.require.committee && replaces !== before.digest && isSame(x, before, rawSpec)) return;
  checkReplaces('policy-put', name, before?.digest, replaces);
  const spec = parsePolicySpec(rawSpec, x.appVersion);
  if (x.appVersion >= SINCE_VERSION.typedConditions) checkCondition(spec.when, x.appVersion);
  checkNamedMembers({ name, spec }, organisations(x.docs));
  if (spec.owner !== undefined) checkOneOwner({ name, spec }, readPolicies(x.docs));
  if (
    x.appVersion >= SINCE_VERSION.fewerRights &&
    before &&
    apartFromDeployers(before.spec) === apartFromDeployers(spec)
  )
    return putKeepingProposals(x, before, spec);
  if (x.appVersion >= SINCE_VERSION.teams && before && leavesClusterScope(before.spec, spec))
    return putKeepingProposals(x, before, spec);
  addToList(x, KEY.policies, name);
  const max = policiesMax(x.appVersion);
  if (listOf(x.docs, KEY.policies).length > max) throw new ChainError('GOVERNANCE_TOO_MANY_POLICIES', { max });
  noteAdoption(x, name, spec, proposal);
  const digest = policyDigest(x.chain.sha256, name, spec);
  const age = before &&
    before.spec.mode !== 'warn' &&
    x.appVersion >= SINCE_VERSION.addOns && { firstHeight: before.firstHeight ?? before.sinceHeight };
  const begins = x.appVersion >= SINCE_VERSION.fewerRights && (before === undefined || before.spec.mode === 'warn');
  const enforcedBy = begins ? proposal : before?.enforcedBy;
  const history = { ...age, ...(enforcedBy && { enforcedBy }), ...(before && inheritedVotes(before, spec)) };
  x.docs.put(policyKey(name), { name, spec, digest, sinceHeight: x.height, ...history });
}

export function deletePolicy(x: Execution, { type, name, replaces }: ConfigChanges['policy-delete']): void {
  checkReplaces(type, name, x.docs.get(policyKey(name))?.digest, replaces);
  x.docs.delete(policyKey(name));
  removeFromList(x, KEY.policies, name);
}
