import { counted } from '../../../codec/english.ts';
import { durationMs } from '../../../governance/duration.ts';
import { matchesAnyGlob, matchesGlob } from '../../../governance/pattern.ts';
import type { PolicySpec, ResourcePattern, Selector } from '../../../governance/policy.ts';
import { strictest } from '../../../governance/requirement.ts';
import { missingIn, when } from '../change-review.ts';
import { approversText, impliesApprovers } from '../../../governance/approvers.ts';
import { qualifiedResource } from '../../cluster/objects.ts';
import { controllerLines, isCopied } from '../../coverage/powers.ts';
import { anyCompanyLines, deployerLines, onlyNamesDeployers, placedDeployers } from '../../coverage/deployers.ts';
import { INDIRECT_TEXT } from './cluster-wide.ts';
import { passkeyWeakenings } from './passkey-notes.ts';

/** One check for each field, so that a new field cannot be forgotten. */
type Checks<T> = { readonly [Field in keyof T]-?: (old: T, next: T) => readonly string[] };

/** In the order in which they are said. */
const REQUIRE: Checks<PolicySpec['require']> = {
  approvals: (old, next) =>
    when(
      next.approvals < old.approvals,
      next.approvals === 0
        ? `only the named approvers have to agree: ${approversText(next.approvers ?? [])}`
        : `${counted(old.approvals, 'approval')} -> ${next.approvals}`,
    ),
  committee: (old, next) =>
    when(old.committee === true && next.committee !== true, 'members outside the committee may vote'),
  approvers: ({ approvers: old = [] }, { approvers: next = [] }) =>
    when(
      !impliesApprovers(next, old),
      `different approvers are enough: ${approversText(old)} -> ${approversText(next) || 'nobody is named'}`,
    ),
  excludeAuthor: (old, next) => [
    ...when(old.excludeAuthor !== 'none' && next.excludeAuthor === 'none', 'the author may vote'),
    ...when(old.excludeAuthor === 'org' && next.excludeAuthor === 'person', "the author's colleagues may vote"),
  ],
  signedAuthor: (old, next) =>
    when(old.signedAuthor === true && next.signedAuthor !== true, 'the author no longer has to sign'),
  passkeys: (old, next) => passkeyWeakenings(old.passkeys, next.passkeys),
  // Any other pattern may accept a reason that the old one did not.
  reason: ({ reason: old }, { reason: next }) =>
    when(
      old !== undefined && next !== old,
      next === undefined
        ? `a change no longer needs a reason that matches ${old}`
        : `different reasons are accepted: the pattern ${old} becomes ${next}`,
    ),
  requiredOrgs: (old, next) =>
    missingIn(next.requiredOrgs, old.requiredOrgs).map((org) => `the approval of ${org} is no longer required`),
  veto: (old, next) => missingIn(next.veto, old.veto).map((org) => `${org} loses its veto`),
};

const BINDINGS = {
  strict: '',
  diff: 'an approval stays valid even if the object has changed since the review',
  result: 'an approval allows any request that produces the approved result, and more than once',
} as const;

const SPEC: Checks<PolicySpec> = {
  mode: (_old, next) => when(next.mode === 'warn', 'the policy only warns, and no longer requires votes'),
  require: (old, next) => Object.values(REQUIRE).flatMap((check) => check(old.require, next.require)),
  owner: ({ owner: old }, { owner: next }) =>
    when(old !== undefined && next !== old, `team ${old} no longer owns its namespaces`),
  indirectChanges: (old, next) =>
    when(old.indirectChanges === true && next.indirectChanges !== true, `it stops governing ${INDIRECT_TEXT}`),
  clusters: (old, next) =>
    when(
      !old.clusters.every((cluster) => matchesAnyGlob(next.clusters, cluster)),
      `fewer clusters: ${listed(old.clusters)} -> ${listed(next.clusters)}`,
    ),
  match: (old, next) => uncovered(old.match, next.match).map((lost) => narrowed(lost, old.match, next.match)),
  exclude: (old, next) => {
    const added = uncovered(next.exclude, old.exclude);
    const single = added.filter((entry) => !isCopied(entry) && !onlyNamesDeployers(entry));
    return [
      ...single.map((entry) => `new exclusion, which needs no votes: ${selectorText(entry)}`),
      ...controllerLines(added),
    ];
  },
  deployers: (old, next) => {
    const [before, after] = [placedDeployers(old), placedDeployers(next)];
    // The right to undo reaches as far as the policy does.
    const grows =
      uncovered(next.match, old.match).length > 0 || !next.clusters.every((one) => matchesAnyGlob(old.clusters, one));
    const undoing = grows ? [] : before.filter(({ anyCompany }) => anyCompany);
    return [...deployerLines(uncovered(after, before)), ...anyCompanyLines(uncovered(after, undoing))];
  },
  when: (old, next) =>
    when(
      next.when !== undefined && next.when !== old.when,
      `${old.when === undefined ? 'new' : 'another'} condition: a change for which it is false needs no votes`,
    ),
  binding: (old, next) =>
    when(
      strictest([old.binding, next.binding]) !== next.binding,
      `weaker approval scope (binding): ${old.binding} -> ${next.binding} (${BINDINGS[next.binding]})`,
    ),
  baseline: (old, next) =>
    when(
      old.baseline === undefined && next.baseline === 'adopt',
      "an object's first approved change can be rolled back to a state that nobody approved",
    ),
  templates: (old, next) =>
    when(
      old.templates === 'enforce' && next.templates === undefined,
      'templates are no longer enforced: in the store, one organisation can write a Pod with any content',
    ),
  mutations: (old, next) => {
    if (old.templates === undefined || next.templates === undefined) return [];
    if (next.mutations === undefined)
      return when(
        old.mutations !== undefined,
        'a Pod that a mutator selects may get any container, volume or privilege',
      );
    return (['paths', 'images'] as const).flatMap((part) => {
      const added = missingIn(old.mutations?.[part] ?? [], next.mutations?.[part] ?? []);
      return when(added.length > 0, `a Pod may differ from its template, without votes: ${part} ${listed(added)}`);
    });
  },
  deadlines: ({ deadlines: old }, { deadlines: next }) =>
    (['voting', 'execution', 'rollback'] as const).flatMap((which) => {
      // If neither has a deadline for rollbacks, the line for execution says it all.
      if ((old[which] ?? next[which]) === undefined) return [];
      const [from, to] = [old[which] ?? old.execution, next[which] ?? next.execution];
      return when((durationMs(to) ?? 0) > (durationMs(from) ?? 0), `longer deadline for ${which}: ${from} -> ${to}`);
    }),
};

/** What the next version of a policy lets through that the old one did not. A difference that cannot be shown to be harmless counts. */
export function policyWeakenings(old: PolicySpec, next: PolicySpec): readonly string[] {
  return old.mode === 'warn' ? [] : Object.values(SPEC).flatMap((check) => check(old, next));
}

type Entry<Field extends keyof Selector> = NonNullable<Selector[Field]>[number];

/**
 * Whether the first entry selects everything that the second does. Only a `*` of the first glob can match a `*` of the second, so a glob covers
 * every glob that it matches as a text.
 */
const COVERS: { readonly [Field in keyof Selector]-?: (wide: Entry<Field>, narrow: Entry<Field>) => boolean } = {
  operations: (wide, narrow) => wide === narrow,
  resources: (wide, narrow) => {
    const [[name = '', sub], [narrowName = '', narrowSub]] = [wide.resource.split('/'), narrow.resource.split('/')];
    const coversSub = sub === undefined ? narrowSub === undefined : matchesGlob(sub, narrowSub ?? '');
    return matchesGlob(wide.group, narrow.group) && matchesGlob(name, narrowName) && coversSub;
  },
  namespaces: matchesGlob,
  names: matchesGlob,
  paths: (wide, narrow) => wide === narrow || (wide.endsWith('/**') && `${narrow}/`.startsWith(wide.slice(0, -2))),
  users: matchesGlob,
  groups: matchesGlob,
  secretTypes: matchesGlob,
  owners: matchesGlob,
  scopes: (wide, narrow) => wide === narrow,
  traits: (wide, narrow) => wide === narrow,
  rights: (wide, narrow) => wide === narrow,
  credentials: (wide, narrow) => wide === narrow,
};
const FIELDS = Object.keys(COVERS) as readonly (keyof Selector)[];

function coversField(field: keyof Selector, wide: Selector, narrow: Selector): boolean {
  const covers = COVERS[field] as (wide: unknown, narrow: unknown) => boolean;
  const [wider, narrower]: readonly (readonly unknown[] | undefined)[] = [wide[field], narrow[field]];
  // An entry for a trait or right also excludes indirect effects, so an entry without one does not cover it.
  if ((field === 'traits' || field === 'rights') && wider === undefined) return narrower === undefined;
  return wider === undefined || (narrower?.every((entry) => wider.some((one) => covers(one, entry))) ?? false);
}

export const uncovered = <One extends Selector>(selectors: readonly One[], by: readonly Selector[]): readonly One[] =>
  selectors.filter((narrow) => !by.some((wide) => FIELDS.every((field) => coversField(field, wide, narrow))));

/** An entry that was edited in place is described by the fields that shrank. */
function narrowed(lost: Selector, old: readonly Selector[], next: readonly Selector[]): string {
  const edited = old.length === next.length ? next[old.indexOf(lost)] : undefined;
  if (edited === undefined) return `narrower match: no entry covers all of ${selectorText(lost)}`;
  const shrunk = FIELDS.filter((field) => !coversField(field, edited, lost));
  return `narrower match: ${shrunk.map((field) => `${field} ${listed(lost[field])} -> ${listed(edited[field])}`).join(', ')}`;
}

export function selectorText(selector: Selector): string {
  const given = FIELDS.filter((field) => selector[field] !== undefined);
  return given.map((field) => `${field} ${listed(selector[field])}`).join(', ') || 'everything';
}

function listed(entries: readonly (string | ResourcePattern)[] | undefined): string {
  const text = (entry: string | ResourcePattern): string =>
    typeof entry === 'string' ? entry : qualifiedResource(entry);
  return entries === undefined ? 'any' : `[${entries.map(text).join(', ')}]`;
}
