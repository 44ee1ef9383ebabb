/** The namespaces say whose break-glass a member opens: that of the team that owns them, or else the organisation's. */
import { anyOf } from '../../../src/codec/english.ts';
import { ChainError } from '../../../src/errors/chain-error.ts';
import { usageError } from '../../../src/errors/usage-error.ts';
import { readPolicies } from '../../../src/execution/active-config.ts';
import type { ReadDocuments } from '../../../src/execution/documents.ts';
import type { Person } from '../../../src/governance/author.ts';
import { matchesAnyGlob } from '../../../src/governance/pattern.ts';
import { ownedNamespaces } from '../../../src/governance/teams/owners.ts';
import { holderName, holderOf, teamField } from '../../../src/modules/emergency/holders.ts';
import { isOutsider, onCallIn, ownersOfScopes } from '../../../src/modules/emergency/reach.ts';
import type { Holder, OpenBreakGlass, Scope } from '../../../src/modules/emergency/types.ts';
import { when } from '../../../src/review/configuration/change-review.ts';

type Place = Pick<OpenBreakGlass, 'cluster' | 'match'>;

/** Throws CLI_USAGE, GOVERNANCE_BREAK_GLASS_REFUSED. */
export function holderFor(docs: ReadDocuments, person: Person, { cluster, match }: Place): Holder {
  const owners = [...ownersOfScopes(docs, cluster, match)];
  const team = owners[0]?.[1];
  if (owners.some(([, owner]) => owner !== team)) {
    const list = owners.map(
      ([namespace, owner]) => `${namespace}: ${owner === undefined ? 'no team' : `team ${owner}`}`,
    );
    throw usageError(
      `each team has its own break-glass, and these namespaces have different owners (${list.join(', ')}). Open one break-glass for each owner`,
    );
  }
  const holder = holderOf(person.org, teamField(team));
  if (team === undefined || !isOutsider(docs, person, team)) return holder;
  const onCall = onCallIn(docs, team);
  const remedy = [
    onCall.length === 0 ? 'Nobody in that team is on call.' : `Ask ${anyOf(onCall)}, who can open it.`,
    `If the team cannot act, the committee can step in: kubectl chain propose step-in ${team} --reason TEXT`,
  ].join('\n');
  const payload = { org: holderName(holder), reason: 'you are not in that team', remedy };
  throw new ChainError('GOVERNANCE_BREAK_GLASS_REFUSED', payload);
}

/** A pattern, or no namespace at all, looks as if it included the namespaces of teams. */
export function unreachedWarnings(docs: ReadDocuments, { cluster, match }: Place): readonly string[] {
  const patterns = match.flatMap(({ namespaces = ['*'] }) => namespaces).filter((one) => one.includes('*'));
  if (patterns.length === 0) return [];
  const [example] = readPolicies(docs)
    .flatMap(({ spec }) => (matchesAnyGlob(spec.clusters, cluster) ? ownedNamespaces(spec) : []))
    .filter((namespace) => matchesAnyGlob(patterns, namespace));
  return when(
    example !== undefined,
    `this break-glass does not reach the namespaces that teams own, such as ${example}. To open the break-glass of your team, name its namespace with -n`,
  );
}

/** The scopes of an open break-glass, without the namespaces that have got another owner since it was opened. */
export function keptScopes(docs: ReadDocuments, { cluster, match, team }: OpenBreakGlass): readonly Scope[] {
  const owners = ownersOfScopes(docs, cluster, match);
  return match.flatMap((scope) => {
    const namespaces = scope.namespaces?.filter((namespace) => owners.get(namespace) === team);
    if (namespaces === undefined) return [scope];
    return namespaces.length === 0 ? [] : [{ ...scope, namespaces }];
  });
}
