import type { OrgId, ValidatorId } from '../types/brand.ts';
import type {
  UserBinding,
  ClusterRecord,
  ConfigPolicy,
  Member,
  MemberRole,
  Organisation,
  Validator,
} from '../types/chain.ts';
import type { Sha256 } from '../ports/crypto.ts';
import { ChainError } from '../errors/chain-error.ts';
import type { Policy } from '../governance/policy.ts';
import { upgradeMark } from '../ledger/app-version.ts';
import type { ReadDocuments } from './documents.ts';
import type { Chain, Execution } from './execution.ts';
import {
  userBindingKey,
  clusterKey,
  KEY,
  orgKey,
  policyKey,
  tombstoneKey,
  type Meta,
  type PolicyDocument,
} from './state-keys.ts';
import { listOf } from './lists.ts';
import { faultyMax } from '../math/quorum.ts';

export function metaOf(docs: ReadDocuments): Meta {
  return docs.get(KEY.meta) as Meta;
}

/** The version of the rules for the next block. */
export function nextAppVersion(docs: ReadDocuments, sha256: Sha256): number {
  let version = metaOf(docs).appVersion;
  while (docs.get(tombstoneKey(upgradeMark(sha256, version + 1))) !== undefined) version += 1;
  return version;
}

export function organisations(docs: ReadDocuments): readonly Organisation[] {
  return listOf(docs, KEY.orgs).flatMap((name) => docs.get(orgKey(name)) ?? []);
}

export function organisation(docs: ReadDocuments, name: OrgId): Organisation | undefined {
  return docs.get(orgKey(name));
}

export function clusterRecord(docs: ReadDocuments, name: string): ClusterRecord | undefined {
  return docs.get(clusterKey(name));
}

/** Throws LEDGER_CLUSTER_UNKNOWN. */
export function clusterByName(docs: ReadDocuments, name: string): ClusterRecord {
  const found = clusterRecord(docs, name);
  if (found === undefined) throw new ChainError('LEDGER_CLUSTER_UNKNOWN', { cluster: name });
  return found;
}

export function clusterRecords(docs: ReadDocuments): readonly ClusterRecord[] {
  return listOf(docs, KEY.clusters).map((name) => clusterRecord(docs, name) as ClusterRecord);
}

export function configPolicy(docs: ReadDocuments): ConfigPolicy {
  return docs.get(KEY.configPolicy) as ConfigPolicy;
}

/** Who is responsible for a Kubernetes user; undefined if nobody is. */
export function userBindingOf(
  docs: ReadDocuments,
  chain: Pick<Chain, 'sha256'>,
  cluster: string,
  user: string,
): UserBinding | undefined {
  return docs.get(userBindingKey(chain.sha256, cluster, user));
}

/** On a node, this is the same list until a policy changes, so that a write neither reads all policies nor indexes them again. */
export function readPolicies(docs: ReadDocuments): readonly Policy[] {
  return docs.derived?.(listedPolicies) ?? listedPolicies(docs);
}

function listedPolicies(docs: ReadDocuments): readonly Policy[] {
  return listOf(docs, KEY.policies).map((name) => docs.get(policyKey(name)) as PolicyDocument);
}

export function activePolicies(x: Execution): readonly Policy[] {
  return (x.policies ??= readPolicies(x.docs));
}

export function validatorById(validators: readonly Validator[], id: ValidatorId): Validator {
  const found = validators.find((validator) => validator.id === id);
  if (found === undefined) throw new ChainError('LEDGER_SIGNER_UNKNOWN', { signer: id });
  return found;
}

/** Throws LEDGER_CLUSTER_UNKNOWN, or LEDGER_NOT_A_HOOK unless the node serves one of the cluster's webhooks. */
export function hookNode(
  docs: ReadDocuments,
  validators: readonly Validator[],
  name: string,
  node: ValidatorId,
): { readonly cluster: ClusterRecord; readonly org: OrgId; readonly hook: string } {
  const cluster = clusterByName(docs, name);
  const { org } = validatorById(validators, node);
  const hook = cluster.hooks.find(({ orgs }) => orgs.includes(org));
  if (hook === undefined) throw new ChainError('LEDGER_NOT_A_HOOK', { cluster: name, node });
  return { cluster, org, hook: hook.name };
}

/** Throws LEDGER_CLUSTER_UNKNOWN, or LEDGER_NOT_AN_OBSERVER unless the node observes the cluster. */
export function observerNode(
  docs: ReadDocuments,
  validators: readonly Validator[],
  name: string,
  node: ValidatorId,
): { readonly cluster: ClusterRecord; readonly org: OrgId } {
  const cluster = clusterByName(docs, name);
  const { org } = validatorById(validators, node);
  if (!cluster.observers.includes(org)) throw new ChainError('LEDGER_NOT_AN_OBSERVER', { cluster: name, node });
  return { cluster, org };
}

export function memberOf(docs: ReadDocuments, org: OrgId, name: string): Member {
  const found = organisation(docs, org)?.members.find((member) => member.name === name);
  if (found === undefined) throw new ChainError('LEDGER_SIGNER_UNKNOWN', { signer: `${org}/${name}` });
  return found;
}

/** Throws GOVERNANCE_ROLE unless the person has one of these roles. A `member` proposes, claims and votes; a `proposer` does not vote. */
export function checkRole(docs: ReadDocuments, org: OrgId, name: string, ...roles: readonly MemberRole[]): void {
  const person = memberOf(docs, org, name);
  if (!roles.some((role) => person.roles.includes(role)))
    throw new ChainError('GOVERNANCE_ROLE', { org, member: name, role: roles.join(' or ') });
}

/**
 * How many observing organisations must agree, so that at least one of them is honest: f+1, or all of them if there are
 * fewer. That weakens P4, and `status` shows it.
 */
export function observersNeeded(validators: number, cluster: Pick<ClusterRecord, 'observers'>): number {
  return Math.max(1, Math.min(faultyMax(validators) + 1, cluster.observers.length));
}

/**
 * The organisation that reports for a cluster: the one that made the key of the cluster. Others may be in the webhooks of several clusters, and
 * would have several votes.
 */
export function keyMakerOf({ hooks }: Pick<ClusterRecord, 'hooks'>): OrgId | undefined {
  return hooks[0]?.orgs[0];
}
