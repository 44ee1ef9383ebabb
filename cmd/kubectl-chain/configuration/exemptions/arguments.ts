/** Reads the words and flags of `propose exemption`. Every function throws CLI_USAGE for bad input. */
import { reachOf } from '../../../../src/change/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { ACCOUNT_PREFIX, accountOf, shortUser } from '../../../../src/governance/accounts.ts';
import type { Selector } from '../../../../src/governance/policy.ts';
import { RIGHTS, type Right } from '../../../../src/governance/rights.ts';
import { changesOf } from '../../../../src/modules/proposals/details.ts';
import type { ChangeAttributes, Operation } from '../../../../src/types/change.ts';
import type { Session } from '../../core/chain/session.ts';
import { checkNamespace, resourceType } from '../../../../src/review/cluster/resource-types.ts';
import type { SigningOptions } from '../../core/output/options.ts';
import { loadProposal, proposalNumber } from '../../../../src/review/proposal/proposal.ts';
import { recordByIndex, recordIndex } from '../../core/records/record-reference.ts';
import { PROFILES, type Profile } from '../../../../src/review/controllers/profiles.ts';
import { distinct, WRITE } from '../../../../src/review/coverage/selectors.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';

export interface ExemptionOptions extends SigningOptions {
  readonly serviceaccount?: readonly string[];
  readonly actor?: readonly string[];
  readonly namespace?: readonly string[];
  readonly allow?: readonly string[];
  readonly profile?: string;
  readonly resource?: readonly string[];
  readonly operation?: readonly string[];
  readonly name?: readonly string[];
  readonly path?: readonly string[];
  readonly policy?: readonly string[];
  readonly withoutQuorum?: boolean;
  readonly refused?: boolean;
  readonly remove?: boolean;
}

export interface Flags {
  readonly users: readonly string[];
  readonly namespaces: readonly string[];
  readonly profile: Profile | undefined;
  /** One for each `--resource`, without user and namespace. */
  readonly entries: readonly Selector[];
}

export const deployerError = (user: string): ChainError =>
  usageError(
    `${shortUser(user)} looks like a deployer: if it were exempt, anybody who can change its repository or pipeline could bypass the vote. Vote on its releases with kubectl chain propose change, or exempt specific writes with kubectl chain propose exemption --resource TYPE`,
  );

/** `NAMESPACE:NAME`, `NAMESPACE/NAME`, or the whole user name. */
function userOfAccount(text: string): string {
  const user = text.startsWith(ACCOUNT_PREFIX) ? text : ACCOUNT_PREFIX + text.replace('/', ':');
  if (accountOf(user) === undefined) throw usageError(`"${text}" is not a ServiceAccount: write NAMESPACE:NAME`);
  return user;
}

const listed = (values: readonly string[] = []): readonly string[] => distinct(values.flatMap((one) => one.split(',')));

/** A ServiceAccount, unless a binding names a user with exactly this name. */
export function userNamed(text: string, bound: readonly string[]): string {
  if (text.includes('*')) throw usageError(`${text} would be read as a pattern: name the exact user`);
  if (!bound.includes(text) && !/[:/]/.test(text))
    throw usageError(
      `"${text}" is not a ServiceAccount: write NAMESPACE:NAME. For a user without a role binding, give --scheduler or --autoscaler, or exempt its refused writes: kubectl chain propose exemption --actor USER --refused`,
    );
  // Whoever can write a binding must not be able to turn the name of an account into that of a user.
  return bound.includes(text) && !bound.includes(ACCOUNT_PREFIX + text) ? text : userOfAccount(text);
}

/** What voters grant apart. `impersonation`: the exemption needs no token. */
export type Allowance = Right | 'impersonation';
const ALLOWANCES: readonly Allowance[] = [...RIGHTS.slice(1), 'impersonation'];

/** Reads `--allow [NAME=]RIGHT,...` for these users. */
export function allowancesOf(
  flags: readonly string[] | undefined,
  users: readonly string[],
): (user: string) => readonly Allowance[] {
  const given = (flags ?? []).map((flag) => {
    const [, name, words = ''] = /^(?:(.*)=)?(.*)$/s.exec(flag) ?? [];
    const meant = users.filter((user) => name === undefined || [user, shortUser(user)].includes(name));
    if (meant.length === 0) throw usageError(`--allow ${flag}: name a controller that this command exempts`);
    const allowed = words.split(',').map((word) => {
      const found = ALLOWANCES.find((one) => one === word.trim());
      if (found === undefined) throw usageError(`--allow ${flag}: each right must be one of ${ALLOWANCES.join(', ')}`);
      return found;
    });
    return { meant, allowed };
  });
  return (user) => given.flatMap(({ meant, allowed }) => (meant.includes(user) ? allowed : []));
}

export function readFlags(words: readonly string[], options: ExemptionOptions): Flags {
  const actors = (options.actor ?? []).map((user) =>
    user.startsWith(ACCOUNT_PREFIX) && !options.remove ? userOfAccount(user) : user,
  );
  const users = distinct([...listed(options.serviceaccount).map(userOfAccount), ...actors]);
  if (words.length + users.length === 0)
    throw usageError('name a refused request (proposal/7 or record/12), or give --serviceaccount NAMESPACE:NAME');
  if (options.refused && (users.length !== 1 || words.length > 0 || (options.resource ?? options.remove) !== undefined))
    throw usageError(
      '--refused needs one --serviceaccount or --actor, and cannot be combined with a proposal, a record, --resource or --remove',
    );
  const namespaces = listed(options.namespace);
  for (const namespace of namespaces) checkNamespace(namespace, true);
  const profile = PROFILES.find(({ name }) => name === options.profile);
  if (profile?.name !== options.profile)
    throw usageError(`--profile ${options.profile}: must be one of ${PROFILES.map(({ name }) => name).join(', ')}`);
  if (profile !== undefined && options.resource !== undefined) throw usageError('use either --profile or --resource');
  if (options.resource === undefined && (options.operation ?? options.name ?? options.path) !== undefined)
    throw usageError('--operation, --name and --path need --resource');
  if (options.remove === true && (profile ?? options.path ?? options.allow) !== undefined)
    throw usageError('--remove cannot be combined with --profile, --path or --allow');
  const entries = listed(options.resource).flatMap((type) =>
    withEffects(entryOf(type === 'bindings' ? 'pods/binding' : type, options)),
  );
  return { users, namespaces, profile, entries };
}

/** An eviction also counts as the deletion of its Pod, so its entry alone would exempt nothing. */
function withEffects(entry: Selector): readonly Selector[] {
  if (entry.resources?.[0]?.resource !== 'pods/eviction') return [entry];
  return [entry, { ...entry, operations: ['DELETE'], resources: [{ group: '', resource: 'pods' }] }];
}

const OPERATIONS: readonly Operation[] = [...WRITE, 'CONNECT'];

function entryOf(text: string, { operation, name, path }: ExemptionOptions): Selector {
  // Both `deployments.apps/scale` and `deployments/scale.apps` are in use.
  const [, type, subresource = '', suffix = ''] = /^([^/]+)(?:(\/[^/.]+)(\.[^/]+)?)?$/.exec(text) ?? [];
  if (type === undefined) throw usageError(`--resource ${text}: write TYPE or TYPE/SUBRESOURCE`);
  const { group, resource: plural } =
    type + suffix === '*' ? { group: '*', resource: '*' } : resourceType(type + suffix);
  const resource = plural + subresource;
  const asked = distinct(listed(operation).map(operationOf));
  if (path !== undefined && asked.some((one) => one !== 'UPDATE'))
    throw usageError('--path works only with --operation UPDATE');
  const wanted: readonly Operation[] = path !== undefined ? ['UPDATE'] : asked.length > 0 ? asked : OPERATIONS;
  const operations = wanted.filter((one) => reachOf(group, resource, one).kind === 'asked');
  if (operations.length === 0) {
    const reach = reachOf(group, resource, wanted[0] ?? 'UPDATE');
    throw usageError(
      `--resource ${text}: ${reach.kind === 'never' ? reach.reason : 'the API server calls no webhook for this resource, so the gate cannot see who writes it'}`,
    );
  }
  return {
    operations,
    resources: [{ group, resource }],
    ...(name && { names: listed(name) }),
    ...(path && { paths: distinct(path) }),
  };
}

function operationOf(text: string): Operation {
  const found = OPERATIONS.find((one) => one === text.toUpperCase().replace('PATCH', 'UPDATE'));
  if (found === undefined) throw usageError(`--operation ${text}: must be one of ${OPERATIONS.join(', ')}`);
  return found;
}

/** The requests of `record/12`, or of `proposal/7`, which a bare number means too. */
export async function writesAt(session: Session, word: string): Promise<readonly ChangeAttributes[]> {
  if (word.startsWith('record')) {
    const { payload } = (await recordByIndex(session, recordIndex(word))).transaction;
    if (payload.kind !== 'mutation')
      throw usageError(`${word} is not a request to a cluster: list those with kubectl chain audit --decision REFUSED`);
    return [payload.attestation.attributes];
  }
  if (!/^(proposals?\/)?\d+$/.test(word))
    throw usageError(
      `"${word}" does not name a refused request: write proposal/7 or record/12, or give --serviceaccount NAMESPACE:NAME`,
    );
  const { proposal, details } = await loadProposal(session.reader, Number(proposalNumber(word)));
  if (proposal.origin !== 'refusal')
    throw usageError(`proposal/${proposal.id} was not opened by a refused request; for a record, write record/NUMBER`);
  if (details === undefined) return writesAt(session, `record/${proposal.openedLeaf}`);
  return changesOf(details, nativeBackend.sha256).map(({ attributes }) => attributes);
}
