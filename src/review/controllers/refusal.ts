/** What the gate will refuse of an account, split as an exemption covers it. Warnings, questions and the exemption all come from these parts. */
import { someOf, firstOf } from '../../codec/english.ts';
import { shortUser } from '../../governance/accounts.ts';
import type { Selector } from '../../governance/policy.ts';
import { RBAC_GROUP, RIGHTS, type Right } from '../../governance/rights.ts';
import { subjectOf, VERBS } from '../cluster/rbac.ts';
import { matching, requestOf } from '../coverage/requests.ts';
import { distinct, inGroup, isOutsideNamespaces, resourceText } from '../coverage/selectors.ts';
import { refusedWrites, type Writer } from './writer.ts';

/** The refused writes that an exemption covers if it has this right. Every exemption has `objects`. */
export interface RefusedPart {
  readonly right: Right;
  /** `writes secrets in shop`, `opens connections to pods/exec in shop`. */
  readonly text: string;
  readonly namespaces: readonly string[];
}

/** The rights that an exemption needs for these parts, besides the one that it always has. */
export const furtherRights = (parts: readonly RefusedPart[]): readonly Right[] =>
  parts.flatMap(({ right }) => (right === 'objects' ? [] : right));

type Account = Pick<Writer, 'survey' | 'user' | 'namespaces'>;
type PlacedEntry = Selector & { readonly namespace: string };

const ACTS: Readonly<Record<Right, (resources: string) => string>> = {
  objects: (resources) => `writes ${resources}`,
  connections: (resources) => `enters or connects to Pods (${resources})`,
  tokens: (resources) => `gets tokens of ServiceAccounts (${resources})`,
  roles: (resources) => `grants any permission that it has (${resources})`,
  definitions: (resources) => `changes or deletes any of the cluster's ${resources}`,
};

const listed = (names: readonly string[]): string => firstOf(distinct(names)).join(', ');

/** The parts in the order of `RIGHTS`; none if nothing is refused. */
export function refusedParts({ survey, user, namespaces }: Account): readonly RefusedPart[] {
  const entriesFor = (right: Right): readonly PlacedEntry[] =>
    namespaces.flatMap((namespace) =>
      refusedWrites(survey, user, namespace, [right]).map(({ entry }) => ({ ...entry, namespace })),
    );
  return RIGHTS.flatMap((right) => {
    const entries = entriesFor(right);
    if (!entries.some(isWorthNaming)) return [];
    const { inside = [], outside = [] } = Object.groupBy(entries, (one) =>
      isOutsideNamespaces(one) ? 'outside' : 'inside',
    );
    const places = distinct(inside.map(({ namespace }) => namespace));
    const where = places.length === 0 ? '' : ` in ${places.join(', ')}`;
    const text =
      right === 'objects'
        ? ACTS.objects(
            [listed(inside.flatMap(namesOf)) + where, listed(outside.flatMap(namesOf))].filter(Boolean).join(', or '),
          )
        : ACTS[right](listed(entries.flatMap(shortNamesOf))) + where;
    return [{ right, text, namespaces: places }];
  });
}

/** The clauses of the warning about these parts, one for each. */
export function refusalClauses(writer: Writer, parts: readonly RefusedPart[]): readonly string[] {
  const { user, workload, isHook, controls = [] } = writer;
  const who = workload === '' ? shortUser(user) : `${isHook ? 'the hook ' : ''}${workload}`;
  const refusals = parts.map(({ text }, i) => (i === 0 ? `${who} will be refused if it ${text}` : `or if it ${text}`));
  if (refusals.length === 0 || controls.length === 0) return refusals;
  return [`${someOf(distinct(controls), 2)} may have no effect, because the controller has no exemption:`, ...refusals];
}

function isWorthNaming({ rights: [right] = [], resources: [pattern] = [], names }: Selector): boolean {
  // Few of those who write Secrets write tokens.
  if (right === 'tokens') return pattern?.resource !== 'secrets';
  // Every exemption covers the definitions that RBAC names.
  return right !== 'definitions' || names === undefined;
}

const shortNamesOf = ({ resources = [] }: Selector): readonly string[] => resources.map(({ resource }) => resource);

/** With the limit that the exemption has for them. */
function namesOf(entry: Selector): readonly string[] {
  const { rights: [right] = [], resources = [], names = [] } = entry;
  if (right === 'roles') return shortNamesOf(entry).map((name) => `${name} of its own custom resources`);
  if (right === 'definitions') return names.map((name) => `the definition of ${name}`);
  return isOutsideNamespaces(entry)
    ? shortNamesOf(entry).map((name) => `the CA bundles of ${name}`)
    : resources.map(resourceText);
}

const BEYOND_EXEMPTIONS = [
  ...inGroup('admissionregistration.k8s.io', 'mutatingwebhookconfigurations', 'validatingwebhookconfigurations'),
  ...inGroup(RBAC_GROUP, 'clusterroles', 'clusterrolebindings'),
];

/** The webhooks and cluster-wide permissions that it may write by its RBAC, and that need votes. No copy of RBAC includes them. */
export function refusedAnyway({ survey, user }: Account): readonly string[] {
  return BEYOND_EXEMPTIONS.filter(({ group, resource }) =>
    (['CREATE', 'UPDATE'] as const).some(
      (operation) =>
        survey.rbac.may(subjectOf(user), { verbs: VERBS[operation], group, resources: [resource] }) &&
        matching(survey, requestOf(survey, '', { operation, group, resource, user, credential: 'token' })).length > 0,
    ),
  ).map(({ resource }) => resource);
}
