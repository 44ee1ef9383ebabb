import { keyMaterialOf, needsSshsig } from '../codec/ssh-key.ts';
import type { ClusterRecord, Genesis, Organisation, StoreDefinition, Validator } from '../types/chain.ts';
import type { PublicKeyHex } from '../types/brand.ts';
import { isDirectory } from '../governance/members/leavers.ts';
import { committeeOf } from '../governance/electors.ts';
import { SINCE_VERSION } from '../types/rules.ts';
import { ChainError } from '../errors/chain-error.ts';
import { operatorProblem } from '../governance/operators.ts';
import { replicaCount, replicaCountProblem } from '../governance/replicas.ts';
import { EMBEDDED_VALIDATORS_MAX } from '../schema/limits.ts';
import { faultyMax } from '../math/quorum.ts';
import { configPolicyOutOfRange, paramsOutOfRange, type OutOfRange } from './params-range.ts';
import { LABEL_PATTERN } from '../schema/scalars.ts';
import { isPage } from '../governance/members/passkeys.ts';

export type IsRegistrableKey = (publicKey: PublicKeyHex) => boolean;

/** host:port; the host is a name, an IPv4 address or an IPv6 address in brackets. */
const PEER_ADDRESS = /^(?:[A-Za-z0-9](?:[A-Za-z0-9.-]*[A-Za-z0-9])?|\[[0-9A-Fa-f:.]+\]):([1-9][0-9]{0,4})$/;
const API_URL = /^https:\/\/[^\s/?#@]+(?:\/[^\s?#]*)?$/;
const PORT_MAX = 65_535;

/**
 * The rules of a genesis. Each has its own code and the path (RFC 6901) of the wrong part; throws the first error. One validator per organisation,
 * with equal powers; every key belongs to one person and one purpose.
 */
export function validateGenesis(genesis: Genesis, isRegistrableKey: IsRegistrableKey): void {
  checkLabel('/chainName', genesis.chainName);
  checkOrganisations(genesis);
  checkValidators(genesis);
  checkKeys(genesis, isRegistrableKey);
  checkClusters(genesis);
  checkUserBindings(genesis);
  const policies = new FirstSeen();
  genesis.policies.forEach((policy, i) => {
    checkLabel(`/policies/${i}/name`, policy.name);
    policies.add(`/policies/${i}/name`, policy.name);
  });
  checkRange('/params', paramsOutOfRange(genesis.params));
  checkReceiptsParameter(genesis.appVersion, genesis.params.receipts);
  checkUngovernedRetention(genesis);
  checkRange('/configPolicy', configPolicyOutOfRange(genesis.configPolicy));
  checkStore(genesis);
  checkReplicas(genesis);
}

function checkReplicas({ replicas, appVersion, orgs, store }: Genesis): void {
  if (replicas === undefined) return;
  const needed = SINCE_VERSION.replicas;
  if (appVersion < needed) throw new ChainError('LEDGER_RULES', { needed, appVersion });
  const reason =
    store === undefined ? replicasProblem(orgs, replicas) : 'a chain cannot have both replicas and the store';
  if (reason !== undefined) throw new ChainError('LEDGER_GENESIS_REPLICAS', { path: '/replicas', reason });
}

/** Why a chain cannot have replicas with these peer addresses, in a genesis or by a vote. */
export function replicasProblem(orgs: readonly Organisation[], addresses: readonly string[]): string | undefined {
  const [company, other] = orgs;
  if (company === undefined || other !== undefined) return 'only a chain of one organisation can have replicas';
  if (addresses.length === 1) return 'a single node needs no address';
  const invalid = addresses.find((peerAddress) => addressProblem({ peerAddress, apiUrl: '' }) !== undefined);
  if (invalid !== undefined) return `the address ${JSON.stringify(invalid)} is not host:port`;
  if (new Set(addresses).size < addresses.length) return 'each replica needs an address of its own';
  return replicaCountProblem(company.name, replicaCount(addresses));
}

function checkStore({ store, appVersion, clusters, validators }: Genesis): void {
  if (store === undefined) return;
  const cluster = clusters.find(({ name }) => name === store.cluster);
  const reason =
    appVersion < SINCE_VERSION.store
      ? `the store needs version ${SINCE_VERSION.store} of the rules`
      : storeProblem(store, cluster, validators);
  if (reason !== undefined) throw new ChainError('LEDGER_GENESIS_STORE', { path: '/store', reason });
}

/** Why the store cannot begin, in a genesis or by a vote. Only the organisations of a cluster's record get the key of its values. */
export function storeProblem(
  store: StoreDefinition,
  cluster: ClusterRecord | undefined,
  validators: readonly Validator[],
): string | undefined {
  if (cluster === undefined) return `there is no cluster ${store.cluster}`;
  const named = [...cluster.observers, ...cluster.hooks.flatMap(({ orgs }) => orgs)];
  const missing = validators.map(({ org }) => org).filter((org) => !named.includes(org));
  if (missing.length === 0) return storeHooksProblem(cluster, validators.length);
  return `every node keeps the store, but cluster ${cluster.name} does not name ${missing.join(', ')}: add them as observers`;
}

/** The store believes a record that all webhooks have witnessed, so f organisations must not be able to answer all of them. */
export function storeHooksProblem({ name, hooks, failClosed }: ClusterRecord, validators: number): string | undefined {
  if (failClosed === 'governed')
    return `the store accepts no writes without a quorum, so cluster ${name} needs failClosed: all`;
  const needed = faultyMax(validators) + 1;
  if (hooks.length >= needed) return undefined;
  return `with ${validators} organisations, the store needs ${needed} webhooks, but cluster ${name} has ${hooks.length}`;
}

/** Earlier versions leave no choice. Throws LEDGER_GENESIS_RECEIPTS. */
function checkReceiptsParameter(appVersion: number, receipts: boolean | undefined): void {
  if (receipts !== undefined && appVersion < SINCE_VERSION.optionalReceipts)
    throw new ChainError('LEDGER_GENESIS_RECEIPTS', { path: '/params/receipts', appVersion });
}

function checkUngovernedRetention({ appVersion, params }: Genesis): void {
  if (params.ungovernedBodyRetentionMs === undefined && params.valuesKeptIn === undefined) return;
  const needed = params.valuesKeptIn === undefined ? SINCE_VERSION.ungovernedRetention : SINCE_VERSION.keptValues;
  if (appVersion < needed) throw new ChainError('LEDGER_RULES', { needed, appVersion });
}

function checkOrganisations({ orgs, appVersion }: Genesis): void {
  const names = new FirstSeen();
  orgs.forEach((org, i) => {
    const path = `/orgs/${i}`;
    checkLabel(`${path}/name`, org.name);
    names.add(`${path}/name`, org.name);
    const members = new FirstSeen();
    org.members.forEach((member, k) => members.add(`${path}/members/${k}/name`, member.name));
    const proposer = org.members.findIndex(({ roles }) => roles.includes('proposer'));
    if (proposer >= 0 && appVersion < SINCE_VERSION.proposers)
      throw new ChainError('LEDGER_GENESIS_ROLE', { path: `${path}/members/${proposer}/roles`, appVersion });
    if (org.members.some(isDirectory) && appVersion < SINCE_VERSION.leavers)
      throw new ChainError('LEDGER_RULES', { needed: SINCE_VERSION.leavers, appVersion });
    if (org.members.some(isPage)) throw new ChainError('LEDGER_GENESIS_PAGE', { path: `${path}/members` });
    if (org.committee !== undefined && appVersion < SINCE_VERSION.teams)
      throw new ChainError('LEDGER_RULES', { needed: SINCE_VERSION.teams, appVersion });
    const stranger = org.committee?.find((name) => committeeOf(org).every((member) => member.name !== name));
    if (stranger !== undefined)
      throw new ChainError('LEDGER_GENESIS_COMMITTEE', { path: `${path}/committee`, name: stranger });
    const voters = committeeOf(org).length;
    if (org.votesRequired > voters) {
      throw new ChainError('LEDGER_GENESIS_VOTES_REQUIRED', {
        path: `${path}/votesRequired`,
        votesRequired: org.votesRequired,
        voters,
      });
    }
  });
}

function checkValidators({ validators, orgs }: Genesis): void {
  if (validators.length < 1 || validators.length > EMBEDDED_VALIDATORS_MAX) {
    throw new ChainError('LEDGER_GENESIS_VALIDATORS', {
      path: '/validators',
      count: validators.length,
      max: EMBEDDED_VALIDATORS_MAX,
    });
  }
  const known = new Set<string>(orgs.map((org) => org.name));
  const seen = new FirstSeen();
  validators.forEach((validator, i) => {
    const path = `/validators/${i}`;
    checkLabel(`${path}/id`, validator.id);
    checkKnownOrg(`${path}/org`, validator.org, known);
    if ((validator.id as string) !== validator.org) {
      throw new ChainError('LEDGER_GENESIS_VALIDATOR_ID', { path: `${path}/id`, id: validator.id, org: validator.org });
    }
    seen.add(`${path}/org`, validator.org);
    const problem = addressProblem(validator);
    if (problem !== undefined) throw badAddress(`${path}/${problem.field}`, problem.value);
  });
  orgs.forEach((org, i) => {
    if (!seen.has(org.name)) {
      throw new ChainError('LEDGER_GENESIS_ORG_WITHOUT_VALIDATOR', { path: `/orgs/${i}`, org: org.name });
    }
  });
}

/** The first address of a validator that cannot be reachable. */
export function addressProblem({
  peerAddress,
  apiUrl,
}: Pick<Validator, 'peerAddress' | 'apiUrl'>): { readonly field: string; readonly value: string } | undefined {
  const port = PEER_ADDRESS.exec(peerAddress)?.[1];
  if (port === undefined || Number(port) > PORT_MAX) return { field: 'peerAddress', value: peerAddress };
  return apiUrl !== '' && !API_URL.test(apiUrl) ? { field: 'apiUrl', value: apiUrl } : undefined;
}

function checkKeys({ appVersion, validators, orgs }: Genesis, isRegistrableKey: IsRegistrableKey): void {
  const first = new Map<string, string>();
  const check = (path: string, key: PublicKeyHex): void => {
    if (!isRegistrableKey(key)) throw new ChainError('LEDGER_GENESIS_KEY_WEAK', { path });
    if (needsSshsig(key) && appVersion < SINCE_VERSION.sshSignatures)
      throw new ChainError('LEDGER_GENESIS_KEY_TYPE', { path, appVersion });
    const before = first.get(keyMaterialOf(key));
    if (before !== undefined) throw new ChainError('LEDGER_GENESIS_KEY_REUSED', { path, first: before });
    first.set(keyMaterialOf(key), path);
  };
  validators.forEach((validator, i) => {
    for (const purpose of ['voteKey', 'txKey', 'tlsKey', 'checkpointKey'] as const) {
      check(`/validators/${i}/${purpose}`, validator[purpose]);
    }
  });
  orgs.forEach((org, i) => org.members.forEach((member, k) => check(`/orgs/${i}/members/${k}/key`, member.key)));
}

function checkClusters({ appVersion, clusters, orgs }: Genesis): void {
  const known = new Set<string>(orgs.map((org) => org.name));
  const names = new FirstSeen();
  clusters.forEach((cluster, i) => {
    const path = `/clusters/${i}`;
    checkLabel(`${path}/name`, cluster.name);
    names.add(`${path}/name`, cluster.name);
    if (cluster.namespaces !== undefined && appVersion < SINCE_VERSION.gatesForNamespaces)
      throw new ChainError('LEDGER_GENESIS_NAMESPACES', { path: `${path}/namespaces`, appVersion });
    if (hasZoneFields(cluster) && appVersion < SINCE_VERSION.zones)
      throw new ChainError('LEDGER_GENESIS_ZONES', { path, appVersion });
    if (cluster.recoveryUsers !== undefined && appVersion < SINCE_VERSION.recoveryUsers)
      throw new ChainError('LEDGER_GENESIS_RECOVERY_USERS', { path: `${path}/recoveryUsers`, appVersion });
    checkHooks(`${path}/hooks`, cluster.hooks, known);
    const observers = new FirstSeen();
    cluster.observers.forEach((org, k) => {
      checkKnownOrg(`${path}/observers/${k}`, org, known);
      observers.add(`${path}/observers/${k}`, org);
    });
    cluster.operators?.forEach((writes, k) => {
      const reason = operatorProblem(writes, appVersion);
      if (reason !== undefined)
        throw new ChainError('LEDGER_GENESIS_OPERATOR', { path: `${path}/operators/${k}`, reason });
    });
  });
}

/** Whether only binaries that know zones can read the record. */
export function hasZoneFields({ failClosed, chainNamespace, driverNamespaces }: ClusterRecord): boolean {
  return (failClosed ?? chainNamespace ?? driverNamespaces) !== undefined;
}

function checkHooks(path: string, hooks: Genesis['clusters'][number]['hooks'], known: ReadonlySet<string>): void {
  if (hooks.length === 0) throw new ChainError('LEDGER_GENESIS_HOOK_EMPTY', { path });
  const names = new FirstSeen();
  const groupOf = new Map<string, string>();
  hooks.forEach((hook, i) => {
    const hookPath = `${path}/${i}`;
    checkLabel(`${hookPath}/name`, hook.name);
    names.add(`${hookPath}/name`, hook.name);
    if (hook.orgs.length === 0) throw new ChainError('LEDGER_GENESIS_HOOK_EMPTY', { path: hookPath });
    hook.orgs.forEach((org, k) => {
      const orgPath = `${hookPath}/orgs/${k}`;
      checkKnownOrg(orgPath, org, known);
      const first = groupOf.get(org);
      if (first !== undefined) throw new ChainError('LEDGER_GENESIS_HOOK_OVERLAP', { path: orgPath, org, first });
      groupOf.set(org, orgPath);
    });
  });
}

function checkUserBindings({ bindings, clusters, orgs }: Genesis): void {
  const organisations = new Map<string, Organisation>(orgs.map((org) => [org.name, org]));
  const known = new Set(organisations.keys());
  const clusterNames = new Set<string>(clusters.map((cluster) => cluster.name));
  const seen = new FirstSeen();
  bindings.forEach((binding, i) => {
    const path = `/bindings/${i}`;
    if (!clusterNames.has(binding.cluster)) {
      throw new ChainError('LEDGER_GENESIS_UNKNOWN_CLUSTER', { path: `${path}/cluster`, cluster: binding.cluster });
    }
    checkKnownOrg(`${path}/org`, binding.org, known);
    const { org, member } = binding;
    if (member !== null && organisations.get(org)?.members.every((other) => other.name !== member) === true) {
      throw new ChainError('LEDGER_GENESIS_UNKNOWN_MEMBER', { path: `${path}/member`, org, member });
    }
    const isOperator = clusters.some(
      ({ name, operators }) => name === binding.cluster && operators?.some(({ user }) => user === binding.user),
    );
    if (member !== null && isOperator) {
      const reason = `${binding.user} is an operator of the cluster, not a person`;
      throw new ChainError('LEDGER_GENESIS_OPERATOR', { path: `${path}/user`, reason });
    }
    // A cluster's name is a label, so the pair can be read in only one way.
    seen.add(path, `${binding.cluster}/${binding.user}`);
  });
}

/** Names that must be different, with the path where each occurred first. */
class FirstSeen {
  readonly #paths = new Map<string, string>();

  add(path: string, value: string): void {
    const first = this.#paths.get(value);
    if (first !== undefined) throw new ChainError('LEDGER_GENESIS_DUPLICATE', { path, value, first });
    this.#paths.set(value, path);
  }

  has(value: string): boolean {
    return this.#paths.has(value);
  }
}

function checkLabel(path: string, name: string): void {
  if (!LABEL_PATTERN.test(name)) throw new ChainError('LEDGER_GENESIS_NAME', { path, name });
}

function checkKnownOrg(path: string, org: string, known: ReadonlySet<string>): void {
  if (!known.has(org)) throw new ChainError('LEDGER_GENESIS_UNKNOWN_ORG', { path, org });
}

function checkRange(path: string, found: OutOfRange | undefined): void {
  if (found === undefined) return;
  const { field, value, floor, cap } = found;
  throw new ChainError('LEDGER_GENESIS_PARAMETER', { path: `${path}/${field}`, value, floor, cap });
}

function badAddress(path: string, value: string): ChainError<'LEDGER_GENESIS_ADDRESS'> {
  return new ChainError('LEDGER_GENESIS_ADDRESS', { path, value });
}
