/** The controllers that write in a namespace, for people who are about to govern it. */
import { ChainError } from '../../../src/errors/chain-error.ts';
import { isDeployer, shortUser } from '../../../src/governance/accounts.ts';
import { usersIn } from '../../../src/governance/exemptions.ts';
import type { Selector } from '../../../src/governance/policy.ts';
import type { ChangeAttributes } from '../../../src/types/change.ts';
import { grantsIn } from '../cluster/rbac.ts';
import { didYouMean } from '../terminal/nearest.ts';
import { printable } from '../terminal/printable.ts';
import { deployerError, userOfAccount } from './arguments.ts';
import {
  boundTo,
  covering,
  groupsByRole,
  isLiteral,
  profileEntries,
  profileOf,
  reconciledGroup,
  resourceOf,
} from './narrowest.ts';
import { OPERATOR, profileNamed, PROFILES, type Profile } from './profiles.ts';
import { distinct, resourceText, writesText } from './selectors.ts';
import { isProgram, tracesIn, type SeenWrite, type Survey, type Trace } from './survey.ts';

export interface Program {
  readonly name: string;
  /** Absent if neither the log nor RBAC tells its account. */
  readonly user?: string;
  readonly sources: readonly string[];
  readonly writes: readonly SeenWrite[];
  readonly profile: Profile | undefined;
  /** Empty for a deployer. Without `user`, it has no user either, and must not go into a policy. */
  readonly exemption: readonly Selector[];
}

interface Sighting {
  /** A user, or else a description. */
  readonly who: string;
  readonly source: string;
  readonly writes: readonly SeenWrite[];
}

export function programsIn(survey: Survey): readonly Program[] {
  const byWriter = Map.groupBy(sightingsIn(survey), ({ who }) => who);
  return [...byWriter]
    .map(([who, sightings]): Program => {
      const writes = sightings.flatMap((one) => one.writes).filter(isLiteral);
      const sources = distinct(sightings.map(({ source }) => source));
      const profile = profileOf(survey, who, writes);
      const deploys =
        isDeployer(who) || (profileNamed(who) === undefined && beyondProfile(profile, writes).some(isRelease));
      const entries = deploys ? [] : entriesOf(survey, who, profile, writes);
      const program = { name: shortUser(who), sources, writes, profile, exemption: entries };
      const isUser = isProgram(who) || sources.includes(LOG);
      return isUser ? { ...program, user: who, exemption: boundTo(entries, who, survey.inventory.namespace) } : program;
    })
    .toSorted((a, b) => a.name.localeCompare(b.name));
}

/** The writes that count besides a profile. What else was tried under the name of a known controller must not become exempt. */
function beyondProfile(profile: Profile | undefined, writes: readonly SeenWrite[]): readonly SeenWrite[] {
  if (profile === undefined) return writes;
  return writes.filter(
    ({ isRefused, subresource }) => isRefused !== true && (profile === OPERATOR || subresource === 'scale'),
  );
}

function entriesOf(
  survey: Survey,
  user: string,
  profile: Profile | undefined,
  writes: readonly SeenWrite[],
): readonly Selector[] {
  return covering(
    profile === undefined ? [] : profileEntries(survey, user, profile, writes),
    beyondProfile(profile, writes),
  );
}

export const isRelease = ({ operation, group, resource, subresource, paths, owner }: ChangeAttributes): boolean =>
  (group === 'apps' || resource === 'cronjobs') &&
  subresource === '' &&
  owner === undefined &&
  (operation === 'CREATE' || paths.some((path) => path.endsWith('/image')));

const LOG = 'the log';

function sightingsIn(survey: Survey): readonly Sighting[] {
  const { inventory, logged, rbac = [] } = survey;
  const accounts = distinct([
    ...grantsIn(rbac, inventory.namespace).flatMap(({ users }) => users),
    ...logged.map(({ user }) => user),
  ]).filter(isProgram);
  const ofProfile = (profile: Profile): readonly string[] => accounts.filter((user) => profileNamed(user) === profile);
  const writerOf = (traces: readonly Trace[]): string => {
    const [{ by, name, write }] = traces as [Trace];
    const group = reconciledGroup(write);
    const profile = profileOf(
      survey,
      name,
      traces.map((trace) => trace.write),
    );
    const isSame = (other: ChangeAttributes): boolean =>
      (['group', 'resource', 'subresource', 'name'] as const).every((field) => other[field] === write[field]);
    const candidates = [
      logged.filter((one) => group !== undefined && reconciledGroup(one) === group).map(({ user }) => user),
      group === undefined ? [] : accounts.filter((user) => groupsByRole(survey, user).includes(group)),
      profile === undefined || profile === OPERATOR ? [] : ofProfile(profile),
      accounts.filter((user) => user.endsWith(`:${name.toLowerCase()}`)),
      logged
        .filter((one) => isSame(one) && one.paths.some((path) => path === '' || write.paths.includes(path)))
        .map(({ user }) => user),
    ];
    if (isDeployer(name)) return name;
    const unknown =
      profile === OPERATOR && group !== undefined ? `the operator of ${group}` : (profile?.name ?? `${by} ${name}`);
    return candidates.map(distinct).find((users) => users.length === 1)?.[0] ?? unknown;
  };
  // Most operators call their field manager `manager`.
  const traces = Map.groupBy(tracesIn(inventory), ({ name, write }) => `${name} ${reconciledGroup(write) ?? ''}`);
  const seen = [
    ...logged.map((write) => ({ who: write.user, source: LOG, writes: [write] })),
    ...[...traces.values()].map((some) => ({
      who: writerOf(some),
      source: `${some[0]?.by} ${some[0]?.name}`,
      writes: some.map(({ write }) => write),
    })),
  ];
  const awaited = PROFILES.flatMap((profile): readonly Sighting[] => {
    const kind = inventory.objects.find(({ resource }) => profile.groups.includes(resource.group))?.resource.kind;
    if (kind === undefined || seen.some(({ who, writes }) => profileOf(survey, who, writes) === profile)) return [];
    const [user = profile.name, other] = ofProfile(profile);
    return [{ who: other === undefined ? user : profile.name, source: `controller of ${kind}`, writes: [] }];
  });
  return [...seen, ...awaited];
}

/** `exclude`: that of the proposed policy. */
export function programLines(survey: Survey, exclude: readonly Selector[] = []): readonly string[] {
  const { namespace } = survey.inventory;
  const lines = programsIn(survey).flatMap(({ name, user, sources, writes, profile, exemption }) => {
    const heading = `  ${name} (seen: ${sources.join(', ')})`;
    if (user !== undefined && usersIn(exclude).includes(user)) return [`${heading}: has an exemption`];
    if (exemption.length === 0) return [`${heading}: a deployer, whose changes will need votes`];
    const written = distinct(writes.map((write) => resourceText(resourceOf(write)))).join(', ');
    const later = `kubectl chain propose exemption --serviceaccount ${user === undefined ? 'NAMESPACE:NAME' : name} -n ${namespace}`;
    return [
      heading,
      `    would stop: ${profile?.stops ?? `its writes to ${written}`}`,
      ...exemption.map(({ namespaces: _namespaces, ...entry }) => `    needs: ${writesText(entry)}`),
      `    to keep it working, add --exempt ${user === undefined ? 'with its ServiceAccount' : name}, or later: ${later}`,
    ];
  });
  return lines.length === 0
    ? []
    : [`Controllers that write in ${namespace} (hints, as the writers state them):`, ...lines.map(printable)];
}

/** What the account needs there, without user and namespace; nothing if that is unknown. Throws CLI_USAGE for a deployer. */
export function neededBy(survey: Survey, user: string, chosen?: Profile): readonly Selector[] {
  const programs = programsIn(survey);
  const own = programs.find((program) => program.user === user);
  if (chosen === undefined && (isDeployer(user) || own?.exemption.length === 0)) throw deployerError(user);
  const profile = chosen ?? own?.profile ?? profileOf(survey, user, []);
  if (own !== undefined || profile !== undefined) return entriesOf(survey, user, profile, own?.writes ?? []);
  // Whoever names a real account for the only controller without one has told its account.
  const [only, other] = programs.filter((program) => program.user === undefined && program.exemption.length > 0);
  const isBound = survey.rbac?.some(({ users }) => users.includes(user)) ?? true;
  return only === undefined || other !== undefined || !isBound
    ? []
    : entriesOf(survey, user, only.profile, only.writes);
}

export function unknownProgramError(surveys: readonly Survey[], user: string): ChainError {
  const known = surveys.flatMap(({ rbac = [] }) => rbac.flatMap(({ users }) => users)).filter(isProgram);
  const hint = known.includes(user) ? '' : didYouMean(shortUser(user), known.map(shortUser));
  const where = surveys.map(({ inventory }) => inventory.namespace).join(', ');
  return new ChainError('CLI_USAGE', {
    problem: `found no write of ${shortUser(user)}${hint} in ${where}: check the names, or say what it writes with kubectl chain propose exemption --profile or --resource`,
  });
}

/** The entries for `--exempt`, one list for each survey. An account that was seen in some of the namespaces is exempt only there. Throws CLI_USAGE. */
export function exemptionsFor(
  surveys: readonly Survey[],
  accounts: readonly string[],
): readonly (readonly Selector[])[] {
  const byAccount = distinct(accounts.map(userOfAccount)).map((user) => {
    const seen = surveys.filter((survey) => programsIn(survey).some((program) => program.user === user));
    const lists = surveys.map((survey) =>
      seen.length === 0 || seen.includes(survey)
        ? boundTo(neededBy(survey, user), user, survey.inventory.namespace)
        : [],
    );
    if (lists.flat().length === 0) throw unknownProgramError(surveys, user);
    return lists;
  });
  return surveys.map((_survey, i) => byAccount.flatMap((lists) => lists[i] ?? []));
}
