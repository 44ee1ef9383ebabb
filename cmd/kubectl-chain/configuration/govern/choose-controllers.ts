/** Lists the controllers of each namespace. Only a flag or an answer exempts one. */
import { isDeepStrictEqual } from 'node:util';
import { firstOf } from '../../../../src/codec/english.ts';
import { shortUser } from '../../../../src/governance/accounts.ts';
import { freesReports } from '../../../../src/governance/free-writes.ts';
import type { PolicySpec } from '../../../../src/governance/policy.ts';
import { missingIn, when } from '../../../../src/review/configuration/change-review.ts';
import { exemptUsersIn } from '../../../../src/review/coverage/deployers.ts';
import { powersText } from '../../../../src/review/coverage/powers.ts';
import { distinct } from '../../../../src/review/coverage/selectors.ts';
import { allowancesOf, userNamed, type Allowance } from '../exemptions/arguments.ts';
import { candidatesIn, isProgram, type Candidate } from '../../../../src/review/controllers/candidates.ts';
import { allowedBy, copiesFor, exemptionOf, unknownControllerError, type Wish } from '../exemptions/exemption.ts';
import type { Site } from '../../../../src/review/cluster/survey.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { mayAsk, type GovernOptions } from './dialogue.ts';
import { tell } from '../../core/terminal/tell.ts';
import { isConfirmed } from '../../core/terminal/confirm.ts';

/** `sites`: one for each of `specs`. Throws CLI_USAGE. */
export async function withControllers(
  terminal: Terminal,
  specs: readonly PolicySpec[],
  sites: readonly Site[],
  options: GovernOptions,
): Promise<readonly PolicySpec[]> {
  const named = namedWishes(sites, options);
  const result: PolicySpec[] = [];
  for (const [i, site] of sites.entries()) {
    const exempting = (spec: PolicySpec, wish: Wish): PolicySpec => withExemption(terminal, site, spec, wish);
    const spec = named.reduce(exempting, specs[i] as PolicySpec);
    const { namespace } = site.inventory;
    const candidates = candidatesIn(site, namespace).map((one): Candidate =>
      one.sort === 'reporter' && !freesReports(spec, [namespace]) ? { ...one, sort: 'controller' } : one,
    );
    tell(terminal, ...candidateLines(site, spec, candidates));
    const open = candidates.filter(
      ({ user, sort }) => sort === 'controller' && !exemptUsersIn(spec.exclude).includes(user),
    );
    const chosen = options.exempt === undefined && mayAsk(terminal, options) ? await ask(terminal, site, open) : [];
    result.push(chosen.reduce(exempting, spec));
  }
  return result;
}

function namedWishes(sites: readonly Site[], { exempt = [], allow }: GovernOptions): readonly Wish[] {
  const [site] = sites;
  if (site === undefined) return [];
  const users = distinct(exempt.flatMap((names) => names.split(',')).map((name) => userNamed(name, site.rbac.users)));
  const allowances = allowancesOf(allow, users);
  return users.map((user) => {
    const wish = { user, allowed: allowances(user) };
    if (sites.some((one) => exemptionOf(one, wish).entries.length > 0)) return wish;
    throw unknownControllerError(
      site,
      user,
      sites.map(({ inventory }) => inventory.namespace),
    );
  });
}

function withExemption(terminal: Terminal, site: Site, spec: PolicySpec, { user, allowed }: Wish): PolicySpec {
  const copies = copiesFor(spec.exclude, user, site.inventory.namespace);
  const { entries, note } = exemptionOf(site, {
    user,
    allowed: [...allowed, ...allowedBy(copies)],
    inForce: spec.exclude,
  });
  if (entries.length === 0) return spec;
  tell(terminal, `note: ${note}`);
  const outdated =
    site.rbac.unread.length > 0 ? [] : copies.filter((old) => !entries.some((one) => isDeepStrictEqual(one, old)));
  return { ...spec, exclude: distinct([...missingIn(outdated, spec.exclude), ...entries]) };
}

const UNSUGGESTED = {
  reporter: 'these only write status, which needs no votes',
  deployer: 'deployers, whose releases will need votes',
  unlimited: 'these may write nearly everything, so no exemption is suggested',
} as const;

/** In a large cluster, hundreds of people may write in a namespace. */
const UNSUGGESTED_MAX = 20;

function candidateLines(site: Site, { exclude }: PolicySpec, candidates: readonly Candidate[]): readonly string[] {
  const { namespace } = site.inventory;
  const isExempt = ({ user }: Candidate): boolean => exemptUsersIn(exclude).includes(user);
  const listed = candidates.filter((one) => one.sort === 'controller' || isExempt(one));
  const lines = listed.flatMap((candidate) => {
    const [{ user }, name] = [candidate, shortUser(candidate.user)];
    const entries = isExempt(candidate)
      ? exclude.filter(({ users }) => users?.includes(user))
      : exemptionOf(site, { user, allowed: [] }).entries;
    const extras = missingIn<Allowance>(allowedBy(copiesFor(exclude, user, namespace)), candidate.extras);
    const flag = `--allow ${name}=${extras.join(',')}`;
    if (entries.length === 0)
      return when(
        extras.length > 0,
        `  ${name} writes no objects; to keep its other rights, exempt it and add ${flag}`,
      );
    return [
      `  ${isExempt(candidate) ? `${name} is exempt, and` : `--exempt ${name}  `} can ${powersText(entries)}`,
      ...when(extras.length > 0, `      its RBAC allows more, which needs votes unless you add ${flag}`),
    ];
  });
  const unlisted = missingIn(listed, candidates);
  const people = unlisted.flatMap(({ user, sort }) =>
    sort === 'person' || (sort === 'unlimited' && !isProgram(user)) ? user : [],
  );
  const others = Object.entries(UNSUGGESTED).flatMap(([sort, text]) => {
    const users = unlisted.flatMap((one) => (one.sort === sort && !people.includes(one.user) ? [one.user] : []));
    return when(users.length > 0, `  ${text}: ${firstOf(users.map(shortUser), UNSUGGESTED_MAX).join(', ')}`);
  });
  return [
    ...when(
      lines.length + others.length > 0,
      `Controllers that RBAC lets write in ${namespace}; those without an exemption will be refused:`,
    ),
    ...lines,
    ...others,
    ...when(
      people.length > 0,
      `Users whose changes in ${namespace} will need votes: ${firstOf(people, UNSUGGESTED_MAX).join(', ')}`,
    ),
    ...when(
      site.rbac.unread.length > 0,
      `warning: you may not list ${site.rbac.unread.join(', ')}, so this list may miss controllers that would be refused in ${namespace}`,
    ),
  ];
}

async function ask(terminal: Terminal, site: Site, open: readonly Candidate[]): Promise<readonly Wish[]> {
  const place = `in ${site.inventory.namespace}, as listed`;
  const takesAll =
    open.length > 1 && (await isConfirmed(terminal, `exempt all ${open.length} suggested controllers ${place}`));
  const wishes: Wish[] = [];
  for (const { user, extras } of open) {
    if (!takesAll && !(await isConfirmed(terminal, `exempt ${user} ${place}`))) continue;
    const allowed: Allowance[] = [];
    for (const right of extras)
      if (await isConfirmed(terminal, `also exempt the ${right} that RBAC allows ${shortUser(user)}`))
        allowed.push(right);
    wishes.push({ user, allowed });
  }
  return wishes;
}
