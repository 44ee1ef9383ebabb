/** The exemptions that a team gives in its own namespaces. The committee decides on whatever lets a person act alone. */
import type { ReadDocuments } from '../../execution/documents.ts';
import type { ChainView, Deciders } from '../../execution/execution.ts';
import { policyKey } from '../../execution/state-keys.ts';
import { accountOf } from '../../governance/accounts.ts';
import { partsOf } from '../../governance/match.ts';
import { matchesAnyGlob, matchesGlob } from '../../governance/pattern.ts';
import { parseExemptions } from '../../governance/policy-parse.ts';
import type { Selector } from '../../governance/policy.ts';
import { HELM_RELEASE, RBAC_GROUP, TOKEN_SECRET } from '../../governance/rights.ts';
import { ownedNamespaces } from '../../governance/teams/owners.ts';
import type { ConfigChanges } from '../../types/config-change.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { onlyRemovesUsers } from './exemptions.ts';

/** The resources of the core group that can need another right than `objects`. */
const BEYOND_OBJECTS = [
  'secrets',
  'serviceaccounts/token',
  'pods/exec',
  'pods/attach',
  'pods/portforward',
  'pods/proxy',
  'pods/ephemeralcontainers',
  'services/proxy',
].map(partsOf);

export function exemptionDeciders({ docs }: ChainView, change: ConfigChanges['exemption-put']): Deciders {
  const policy = docs.get(policyKey(change.policy));
  return policy === undefined || beyondTeam(docs, change) !== undefined ? 'committee' : [policy];
}

/** Why no team can decide on the change. Undefined if the owner of its policy can. */
export function beyondTeam(docs: ReadDocuments, change: ConfigChanges['exemption-put']): string | undefined {
  const spec = docs.get(policyKey(change.policy))?.spec;
  const own = spec === undefined ? [] : ownedNamespaces(spec);
  if (own.length === 0) return `no team owns policy ${change.policy}`;
  const exemptions = parseExemptions(change, SINCE_VERSION.teams);
  if (onlyRemovesUsers(exemptions)) return undefined;
  return exemptions.added.map((entry) => entryProblem(entry, own)).find((problem) => problem !== undefined);
}

function entryProblem(entry: Selector, own: readonly string[]): string | undefined {
  const other = entry.users?.find((user) => accountOf(user) === undefined);
  if (other !== undefined) return `${other} is not the exact name of a ServiceAccount`;
  if (entry.credentials === undefined) return 'it also exempts whoever impersonates the ServiceAccount';
  if (!entry.namespaces?.every((name) => own.includes(name))) return "it reaches beyond the team's namespaces";
  return onlyWritesObjects(entry) ? undefined : "it covers permissions, tokens, connections or Helm's Secrets";
}

/** An entry without `rights` frees every request that it selects, so its resources must not include any of the others. */
function onlyWritesObjects({ rights, resources, secretTypes }: Selector): boolean {
  if (rights !== undefined) return rights.every((right) => right === 'objects');
  if (secretTypes !== undefined) return ![TOKEN_SECRET, HELM_RELEASE].some((type) => matchesAnyGlob(secretTypes, type));
  return (resources ?? [{ group: '*', resource: '*' }]).every(({ group, resource }) => {
    const [name, subresource] = partsOf(resource);
    const isBeyond = BEYOND_OBJECTS.some(
      ([one, sub = '']) => matchesGlob(name, one) && matchesGlob(subresource ?? '', sub),
    );
    return !matchesGlob(group, RBAC_GROUP) && !(matchesGlob(group, '') && isBeyond);
  });
}
