import type { Genesis } from '../types/chain.ts';
import { SINCE_VERSION } from '../types/rules.ts';
import { checkCondition } from '../change/index.ts';
import { ChainError } from '../errors/chain-error.ts';
import { checkFeasible, checkSecondVoter } from '../governance/feasibility.ts';
import { policiesMax } from '../governance/policy.ts';
import { checkPolicyName, parsePolicySpec } from '../governance/policy-parse.ts';
import { policyDigest } from '../ledger/version-hash.ts';
import { readPolicies } from '../execution/active-config.ts';
import type { Documents } from '../execution/documents.ts';
import type { Chain } from '../execution/execution.ts';
import { REPLICAS_KEY } from '../modules/committee/state-keys.ts';
import { writeFirstSet } from '../modules/committee/validators/validator-sets.ts';
import { userBindingKey, userBindingsKey, clusterKey, KEY, orgKey, policyKey } from '../execution/state-keys.ts';
import { LIVE_PROPOSALS_KEY } from '../modules/proposals/state-keys.ts';
import { writeStoreRecord } from '../modules/store/definition.ts';
import { checkNamedMembers, checkStaffed } from '../governance/teams/staffing.ts';

/** Writes the state before the first block. Throws the error of a refused policy of the genesis. */
export function writeGenesisState(docs: Documents, chain: Chain, genesis: Genesis): void {
  docs.put(KEY.meta, {
    height: 0,
    timeMs: genesis.createdMs,
    proposals: 0,
    appVersion: genesis.appVersion,
  });
  docs.put(KEY.params, genesis.params);
  docs.put(KEY.configPolicy, genesis.configPolicy);
  writeFirstSet(docs, genesis.validators);
  docs.put(KEY.orgs, genesis.orgs.map((org) => org.name).sort());
  docs.put(KEY.clusters, genesis.clusters.map((cluster) => cluster.name).sort());
  docs.put(KEY.policies, genesis.policies.map((policy) => policy.name).sort());
  docs.put(LIVE_PROPOSALS_KEY, []);
  for (const org of genesis.orgs) docs.put(orgKey(org.name), org);
  for (const cluster of genesis.clusters) {
    docs.put(clusterKey(cluster.name), cluster);
    const users = genesis.bindings.filter((binding) => binding.cluster === cluster.name).map((binding) => binding.user);
    docs.put(userBindingsKey(cluster.name), users.sort());
  }
  for (const binding of genesis.bindings)
    docs.put(userBindingKey(chain.sha256, binding.cluster, binding.user), binding);
  if (genesis.replicas !== undefined) docs.put(REPLICAS_KEY, { addresses: genesis.replicas, proposal: 0 });
  if (genesis.store !== undefined) writeStoreRecord(docs, chain, genesis.store, 1);
  const max = policiesMax(genesis.appVersion);
  if (genesis.policies.length > max) throw new ChainError('GOVERNANCE_TOO_MANY_POLICIES', { max });
  for (const { name, spec: raw } of genesis.policies) {
    checkPolicyName(name);
    const spec = parsePolicySpec(raw, genesis.appVersion);
    if (genesis.appVersion >= SINCE_VERSION.typedConditions) checkCondition(spec.when, genesis.appVersion);
    checkFeasible(name, spec, genesis.orgs, genesis.clusters);
    if (genesis.appVersion >= SINCE_VERSION.signedAuthors) checkSecondVoter(name, spec, genesis.orgs);
    checkNamedMembers({ name, spec }, genesis.orgs);
    const digest = policyDigest(chain.sha256, name, spec);
    docs.put(policyKey(name), { name, spec, digest, sinceHeight: 0 });
  }
  checkStaffed(readPolicies(docs), genesis.orgs, []);
}
