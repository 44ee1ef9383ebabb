import { ChainError } from '../errors/chain-error.ts';
import type { OrgId } from '../types/brand.ts';
import type { BindingMode, Operation, Trait } from '../types/change.ts';
import { SINCE_VERSION } from '../types/rules.ts';
import { durationMs } from './duration.ts';
import { matchesWholeNamespaces } from './match.ts';
import type { ExemptionChange } from './exemptions.ts';
import {
  badValue,
  distinct,
  fieldsOf,
  flag,
  list,
  needed,
  oneOf,
  positive,
  text,
  LABEL,
  type Fields,
} from './policy-values.ts';
import {
  CONFIGURATION_POLICY,
  type AuthorExclusion,
  type PolicySpec,
  type ResourcePattern,
  type Selector,
} from './policy.ts';
import { parseDeployers } from './deployers/parse.ts';
import { RIGHTS } from './rights.ts';
import { parseOwner, writtenRequirement } from './teams/owners.ts';
import { parseApprovers } from './teams/parse-approvers.ts';
import { checkPattern } from './reasons/matcher.ts';
import { fewestApprovals } from './approvers.ts';

const OPERATIONS: readonly Operation[] = ['CREATE', 'UPDATE', 'DELETE', 'CONNECT'];
const EXCLUSIONS: readonly AuthorExclusion[] = ['org', 'person', 'none'];
/** Bounds of one policy: matching costs selectors x patterns for every change of every block. */
const SELECTORS_MAX = 32;
export const PATTERNS_MAX = 64;
const PATTERN_LENGTH_MAX = 256;
const CONDITION_LENGTH_MAX = 2_048;
/** More stars, or `**` segments, make matching expensive and the pattern unreadable. */
const STARS_MAX = 8;

/** What the entries of one list may have, besides the fields of the first rules. */
interface Grammar {
  readonly fields: readonly string[];
  readonly traits: readonly Trait[];
  readonly entriesMax: number;
}

const FIRST_GRAMMAR: Grammar = { fields: [], traits: [], entriesMax: SELECTORS_MAX };

const matchGrammar = (appVersion: number): Grammar =>
  appVersion < SINCE_VERSION.governedNamespaces
    ? FIRST_GRAMMAR
    : { ...FIRST_GRAMMAR, fields: ['secretTypes', 'scopes'] };

/** The exemption of one controller has about ten entries, and costs little for the changes of other users. */
function excludeGrammar(appVersion: number): Grammar {
  if (appVersion < SINCE_VERSION.exemptions) return FIRST_GRAMMAR;
  const [fields, traits] = [['secretTypes', 'traits', 'owners'], ['replaced-pod', 'empty-namespace'] as const];
  if (appVersion < SINCE_VERSION.addOns) return { fields, traits, entriesMax: 128 };
  return {
    fields: [...fields, 'rights', 'credentials'],
    traits: [...traits, 'status-report', 'harmless-mutator', 'drain'],
    entriesMax: 512,
  };
}

/**
 * The strict reading of a ChangePolicy's spec. Unknown fields, empty lists and values of another type are errors;
 * defaults are written out. Throws GOVERNANCE_POLICY_FIELD_UNKNOWN, _FIELD_MISSING, _VALUE, _DURATION or _GLOB, naming
 * the path.
 * `appVersion`: of the rules in force, which decide which fields there are.
 */
export function parsePolicySpec(input: unknown, appVersion: number): PolicySpec {
  const known = ['clusters', 'match', 'exclude', 'require', 'binding', 'deadlines'];
  const later = [
    ...(appVersion < SINCE_VERSION.policiesThatWarn ? [] : ['mode']),
    ...(appVersion < SINCE_VERSION.conditions ? [] : ['when']),
    ...(appVersion < SINCE_VERSION.governedNamespaces ? [] : ['baseline']),
    ...(appVersion < SINCE_VERSION.enforcedTemplates ? [] : ['templates', 'mutations']),
    ...(appVersion < SINCE_VERSION.fewerRights ? [] : ['deployers']),
    ...(appVersion < SINCE_VERSION.teams ? [] : ['owner', 'indirectChanges']),
  ];
  const spec = fieldsOf(input, 'spec', [...known, ...later]);
  const require = fieldsOf(writtenRequirement(spec), 'spec.require', [
    'approvals',
    'requiredOrgs',
    'veto',
    'excludeAuthor',
    ...(appVersion < SINCE_VERSION.signedAuthors ? [] : ['signedAuthor']),
    ...(appVersion < SINCE_VERSION.namedApprovers ? [] : ['approvers']),
    ...(appVersion < SINCE_VERSION.requiredReasons ? [] : ['reason']),
    ...(appVersion < SINCE_VERSION.teams ? [] : ['committee']),
    ...(appVersion < SINCE_VERSION.passkeys ? [] : ['passkeys']),
  ]);
  const deadlines = fieldsOf(spec['deadlines'] ?? {}, 'spec.deadlines', [
    'voting',
    'execution',
    ...(appVersion < SINCE_VERSION.grants ? [] : ['rollback']),
  ]);
  const parsed: PolicySpec = {
    clusters: globs(needed(spec, 'clusters', 'spec'), 'spec.clusters'),
    match: selectors(needed(spec, 'match', 'spec'), 'spec.match', 1, matchGrammar(appVersion)),
    exclude: selectors(spec['exclude'] ?? [], 'spec.exclude', 0, excludeGrammar(appVersion)),
    ...parseDeployers(spec['deployers'] ?? []),
    ...(spec['when'] !== undefined && { when: condition(spec['when']) }),
    require: requirement(require, appVersion),
    binding: oneOf<BindingMode>(
      spec['binding'] ?? 'diff',
      'spec.binding',
      appVersion < SINCE_VERSION.results ? ['diff', 'strict'] : ['diff', 'strict', 'result'],
    ),
    // The usual mode is left out: a policy has the same digest under all versions.
    ...(oneOf(spec['mode'] ?? 'enforce', 'spec.mode', ['enforce', 'warn']) === 'warn' && { mode: 'warn' as const }),
    ...baseline(spec),
    ...(flag(spec['indirectChanges'] ?? false, 'spec.indirectChanges') && { indirectChanges: true as const }),
    deadlines: {
      voting: duration(deadlines['voting'] ?? '24h', 'spec.deadlines.voting'),
      execution: duration(deadlines['execution'] ?? '1h', 'spec.deadlines.execution'),
      ...(deadlines['rollback'] !== undefined && {
        rollback: duration(deadlines['rollback'], 'spec.deadlines.rollback'),
      }),
    },
  };
  return { ...parsed, ...templates(spec, parsed.match), ...parseOwner(spec['owner'], parsed) };
}

/** Throws as `parsePolicySpec` does, also for an entry that names no user. */
export function parseExemptions({ added, removed }: ExemptionChange<unknown>, appVersion: number): ExemptionChange {
  const entries = (value: unknown, path: string): readonly Selector[] => {
    const all = selectors(value, path, 0, excludeGrammar(appVersion));
    all.forEach(({ users }, i) => needed({ users }, 'users', `${path}[${i}]`));
    return all;
  };
  return { added: entries(added, 'added'), removed: entries(removed, 'removed') };
}

/** Throws GOVERNANCE_POLICY_NAME unless the name is an RFC 1123 label that is not reserved. */
export function checkPolicyName(name: string): void {
  if (!LABEL.test(name) || name === CONFIGURATION_POLICY) throw new ChainError('GOVERNANCE_POLICY_NAME', { name });
}

function selectors(value: unknown, path: string, least: number, grammar: Grammar): readonly Selector[] {
  return list(value, path, least, grammar.entriesMax).map((item, i) => selector(item, `${path}[${i}]`, grammar));
}

function selector(value: unknown, path: string, grammar: Grammar): Selector {
  const known = ['operations', 'resources', 'namespaces', 'names', 'paths', 'users', 'groups', ...grammar.fields];
  const fields = fieldsOf(value, path, known);
  const given = (name: string): boolean => fields[name] !== undefined;
  // Elsewhere, an entry without users or groups counts as one for anybody.
  if (given('rights') || given('credentials')) needed(fields, 'users', path);
  const patterns = given('rights') ? ungrouped(fields['resources']) : fields['resources'];
  return {
    ...(given('operations') && { operations: someOf(fields['operations'], `${path}.operations`, OPERATIONS) }),
    ...(given('resources') && { resources: resources(patterns, `${path}.resources`) }),
    ...(given('namespaces') && { namespaces: globs(fields['namespaces'], `${path}.namespaces`) }),
    ...(given('names') && { names: globs(fields['names'], `${path}.names`) }),
    ...(given('paths') && { paths: pathPatterns(fields['paths'], `${path}.paths`) }),
    ...(given('users') && { users: globs(fields['users'], `${path}.users`) }),
    ...(given('groups') && { groups: globs(fields['groups'], `${path}.groups`) }),
    ...(given('owners') && { owners: globs(fields['owners'], `${path}.owners`) }),
    ...(given('secretTypes') && { secretTypes: globs(fields['secretTypes'], `${path}.secretTypes`) }),
    ...(given('scopes') && { scopes: someOf(fields['scopes'], `${path}.scopes`, ['Cluster'] as const) }),
    ...(given('traits') && { traits: someOf(fields['traits'], `${path}.traits`, grammar.traits) }),
    ...(given('rights') && { rights: someOf(fields['rights'], `${path}.rights`, RIGHTS) }),
    ...(given('credentials') && {
      credentials: someOf(fields['credentials'], `${path}.credentials`, ['token'] as const),
    }),
  };
}

/** With `rights`, `resource` may be a list, so that the RBAC of twenty controllers fits into one transaction. */
function ungrouped(patterns: unknown): unknown {
  if (!Array.isArray(patterns)) return patterns;
  return (patterns as readonly (Fields | null)[]).flatMap((item) => {
    const names = item?.['resource'];
    return Array.isArray(names) ? names.map((resource: unknown) => ({ ...item, resource })) : [item];
  });
}

function someOf<T extends string>(value: unknown, path: string, choices: readonly T[]): readonly T[] {
  const all = list(value, path, 1, choices.length).map((item, i) => oneOf(item, `${path}[${i}]`, choices));
  return distinct(all, path);
}

function resources(value: unknown, path: string): readonly ResourcePattern[] {
  return list(value, path, 1, PATTERNS_MAX).map((item, i) => {
    const at = `${path}[${i}]`;
    const fields = fieldsOf(item, at, ['group', 'resource']);
    const group = text(needed(fields, 'group', at), `${at}.group`);
    const resource = text(needed(fields, 'resource', at), `${at}.resource`);
    // Group and resource names are lower case in every API server; the core group is the empty text.
    if (group.length > PATTERN_LENGTH_MAX || !/^[a-z0-9.*-]*$/.test(group)) throw badGlob(`${at}.group`, group);
    if (resource.length > PATTERN_LENGTH_MAX || !/^[a-z0-9.*-]+(\/[a-z0-9.*-]+)?$/.test(resource))
      throw badGlob(`${at}.resource`, resource);
    return { group, resource };
  });
}

function globs(value: unknown, path: string): readonly string[] {
  const all = list(value, path, 1, PATTERNS_MAX).map((item, i) => {
    const at = `${path}[${i}]`;
    const glob = text(item, at);
    // `?`, `[`, `{` and `\` mean something in other glob languages; here they would silently match only themselves.
    if (glob === '' || glob.length > PATTERN_LENGTH_MAX || /[\s?[\]{}\\]|\*\*/.test(glob) || stars(glob) > STARS_MAX)
      throw badGlob(at, glob);
    return glob;
  });
  return distinct(all, path);
}

function pathPatterns(value: unknown, path: string, least = 1): readonly string[] {
  const all = list(value, path, least, PATTERNS_MAX).map((item, i) => {
    const at = `${path}[${i}]`;
    const pattern = text(item, at);
    const segments = pattern.split('/').slice(1);
    const wellFormed = pattern.startsWith('/') && segments.every((s) => s !== '' && (s === '**' || !s.includes('**')));
    if (
      !wellFormed ||
      isBelowScalar(segments) ||
      pattern.length > PATTERN_LENGTH_MAX ||
      /~(?![01])/.test(pattern) ||
      stars(pattern) > STARS_MAX
    )
      throw badGlob(at, pattern);
    return pattern;
  });
  return distinct(all, path);
}

/**
 * Labels and annotations are texts, and nothing lies below one: `example.com/owner` without `~1` would protect nothing,
 * and nobody would notice.
 */
function isBelowScalar(segments: readonly string[]): boolean {
  const map = segments.findIndex(
    (segment, i) => segments[i - 1] === 'metadata' && (segment === 'annotations' || segment === 'labels'),
  );
  const below = map < 0 ? [] : segments.slice(map + 1);
  return below.length > 1 && !below.includes('**');
}

function orgs(value: unknown, path: string): readonly OrgId[] {
  const all = list(value, path, 0, PATTERNS_MAX).map((item, i) => {
    const name = text(item, `${path}[${i}]`);
    if (!LABEL.test(name)) throw badValue(`${path}[${i}]`, 'the name of an organisation');
    return name as OrgId;
  });
  return distinct(all, path);
}

/** Only its length: `checkCondition` in src/change compiles it. */
function condition(value: unknown): string {
  const written = text(value, 'spec.when').trim();
  if (written === '' || written.length > CONDITION_LENGTH_MAX)
    throw badValue('spec.when', `a condition of 1 to ${CONDITION_LENGTH_MAX} characters`);
  return written;
}

function baseline(spec: Fields): Pick<PolicySpec, 'baseline'> {
  return oneOf(spec['baseline'] ?? 'none', 'spec.baseline', ['none', 'adopt']) === 'adopt' ? { baseline: 'adopt' } : {};
}

function templates(spec: Fields, match: readonly Selector[]): Pick<PolicySpec, 'templates' | 'mutations'> {
  // Mutations alone would silently do nothing.
  const mode = spec['mutations'] === undefined ? (spec['templates'] ?? 'observe') : needed(spec, 'templates', 'spec');
  if (oneOf(mode, 'spec.templates', ['observe', 'enforce']) === 'observe') return {};
  if (!match.some(matchesWholeNamespaces))
    throw badValue(
      'spec.match',
      'a list with an entry for whole namespaces, such as {namespaces: [shop]}, to enforce templates',
    );
  if (spec['mutations'] === undefined) return { templates: 'enforce' };
  const { paths = [], images } = fieldsOf(spec['mutations'], 'spec.mutations', ['paths', 'images']);
  const mutations = {
    paths: pathPatterns(paths, 'spec.mutations.paths', 0),
    ...(images !== undefined && { images: globs(images, 'spec.mutations.images') }),
  };
  return { templates: 'enforce', mutations };
}

/** A policy that names people has other defaults: it needs no organisations besides them, and excludes the person who signed as the author. */
function requirement(fields: Fields, appVersion: number): PolicySpec['require'] {
  const path = 'spec.require';
  const isNamed = fields['approvers'] !== undefined;
  const needsOrgs = !isNamed || (fields['approvals'] ?? 0) !== 0;
  const votes = {
    approvals: needsOrgs ? positive(needed(fields, 'approvals', path), `${path}.approvals`) : 0,
    ...(isNamed && { approvers: parseApprovers(fields['approvers'], `${path}.approvers`, appVersion) }),
    ...(flag(fields['committee'] ?? false, `${path}.committee`) && { committee: true as const }),
    requiredOrgs: orgs(fields['requiredOrgs'] ?? [], `${path}.requiredOrgs`),
    veto: orgs(fields['veto'] ?? [], `${path}.veto`),
    excludeAuthor: oneOf(
      fields['excludeAuthor'] ?? (needsOrgs ? 'org' : 'person'),
      `${path}.excludeAuthor`,
      EXCLUSIONS,
    ),
  };
  const signedAuthor = flag(
    fields['signedAuthor'] ?? (isNamed && votes.excludeAuthor !== 'none'),
    `${path}.signedAuthor`,
  );
  const passkeys = (fields['passkeys'] ?? 0) === 0 ? undefined : positive(fields['passkeys'], `${path}.passkeys`);
  // Otherwise one forged ballot could approve a proposal that a refusal has opened, and that nobody has signed.
  if (passkeys !== undefined && !signedAuthor && fewestApprovals(votes) < 2)
    throw badValue(`${path}.signedAuthor`, 'true if one passkey can give the only approval');
  return {
    ...votes,
    ...(passkeys !== undefined && { passkeys }),
    ...((signedAuthor || isNamed) && { signedAuthor }),
    ...(fields['reason'] !== undefined && { reason: reasonPattern(fields['reason'], `${path}.reason`) }),
  };
}

function reasonPattern(value: unknown, path: string): string {
  const written = text(value, path);
  checkPattern(written);
  return written;
}

function duration(value: unknown, path: string): string {
  const written = text(value, path);
  if (durationMs(written) === undefined) throw new ChainError('GOVERNANCE_POLICY_DURATION', { path, text: written });
  return written;
}

function stars(pattern: string): number {
  return pattern.split('*').length - 1;
}

function badGlob(path: string, pattern: string): ChainError<'GOVERNANCE_POLICY_GLOB'> {
  return new ChainError('GOVERNANCE_POLICY_GLOB', { path, text: pattern });
}
