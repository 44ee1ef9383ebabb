/**
 * The chain creator states each member's Kubernetes user, and who may act alone. Both go into the genesis, so every member sees them in `join`, which
 * compares the member's own user with the answer of the API server.
 */
import { toPropose } from '../../../../src/client/problems/problem.ts';
import { say, type Text } from '../../../../src/text/sentence.ts';
import { inline } from '../../../../src/text/terminal.ts';
import { USER_MAX } from '../../../../src/schema/limits.ts';
import type { ClusterId } from '../../../../src/types/brand.ts';
import type { ClusterRecord, MemberRole, UserBinding } from '../../../../src/types/chain.ts';
import { chosenRecoveryUsers } from '../../../../src/review/configuration/clusters/recovery-users.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { refuseWildcard, userNameWarning } from '../../../../src/review/cluster/user-names.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { refuse, type Founder, type Terms } from './exchange.ts';
import { joinedGenesis, type GateFields, type GatePlanOptions } from './gate-plan.ts';
import { clusterName } from './layout.ts';

export interface RoleOptions {
  readonly onCall?: readonly string[];
  readonly mayFreeze?: readonly string[];
}

export interface PeopleOptions extends RoleOptions {
  readonly me?: string;
  /** `MEMBER=USER` or `ORG/MEMBER=USER`. An empty user binds none. */
  readonly kubeUser?: readonly string[];
  readonly mayRepair?: readonly string[];
  readonly yes?: boolean;
}

const GRANTS = [
  {
    option: 'mayFreeze',
    flag: '--may-freeze',
    role: 'operator',
    question: "Who may freeze a colleague's lost key without a vote?",
  },
  {
    option: 'onCall',
    flag: '--on-call',
    role: 'emergency',
    question: 'Who is on call (may make emergency changes alone; the others vote afterwards)?',
  },
] as const;

const REPAIR_QUESTION = `While the node is down, governed changes are refused, even in an emergency. You can let somebody
on call make them anyway (a "repair"). That person could then also bypass the vote by making the
node time out. The node reports any change that is still there when it comes back.
Who may repair workloads while the node is down?`;

const holders = ({ members }: Pick<Founder, 'members'>, role: MemberRole): readonly string[] =>
  members.filter(({ roles }) => roles.includes(role)).map(({ name }) => name);

/** The roles that the flags add, by member. Throws CLI_USAGE. */
export function grantedRoles(members: Founder['members'], options: RoleOptions): ReadonlyMap<string, MemberRole[]> {
  const granted = new Map<string, MemberRole[]>();
  for (const { option, flag, role } of GRANTS)
    for (const name of new Set(options[option])) {
      const member = members.find((one) => one.name === name);
      if (member === undefined)
        throw usageError(`${flag} ${name}: must be one of the members ${members.map((one) => one.name).join(', ')}`);
      if (!member.roles.includes(role)) granted.set(name, [...(granted.get(name) ?? []), role]);
    }
  return granted;
}

/** Completes the flags for one company, by questions if there is a terminal. The chain creator's user is that of the kube context; nobody gets a role by default. */
export async function choosePeople(
  terminal: Terminal,
  company: Founder,
  options: PeopleOptions & GatePlanOptions,
): Promise<PeopleOptions> {
  if (joinedGenesis(terminal, options) !== undefined) return {};
  const ask = async (question: string): Promise<string> =>
    terminal.isInteractive && options.yes !== true ? (await terminal.ask(question, false)).trim() : '';
  const kubeUser = [...(options.kubeUser ?? [])];
  const stated = kubeUser.map((text) => userBindingIn([company], text));
  for (const { name } of company.members.filter((one) => !stated.some(({ member }) => member === one.name))) {
    const usual = name === options.me ? (await new KubeApi(terminal, options).whoAmI()).username : '';
    const user = await ask(
      `Kubernetes user of ${inline(name)}, as \`kubectl auth whoami\` shows it? [${inline(usual) || 'none'}] `,
    );
    kubeUser.push(`${name}=${user || usual}`);
  }
  const askNames = async (question: string): Promise<readonly string[]> =>
    (await ask(`${question} Names: [nobody] `)).match(/[^\s,]+/g) ?? [];
  const roles: Partial<Record<keyof RoleOptions, readonly string[]>> = {};
  for (const { option, role, question } of GRANTS)
    if (holders(company, role).length === 0) roles[option] = await askNames(question);
  const hasOnCall = (roles.onCall ?? holders(company, 'emergency')).length > 0;
  const isOpen = hasOnCall && options.mayRepair === undefined && options.failClosed !== 'all';
  const mayRepair = isOpen ? await askNames(REPAIR_QUESTION) : [];
  return { kubeUser, ...roles, ...(mayRepair.length > 0 && { mayRepair }) };
}

function userBindingIn(orgs: readonly Founder[], text: string): UserBinding {
  const [, who, user = ''] = /^([^=]+)=(\P{Cc}*)$/u.exec(text) ?? [];
  if (who === undefined || user.length > USER_MAX || user !== user.trim())
    throw usageError(`--kube-user ${text}: must be MEMBER=USER, with the user name that \`kubectl auth whoami\` shows`);
  const all = orgs.flatMap(({ name: org, members }) => members.map(({ name: member }) => ({ org, member })));
  const [found, ...others] = all.filter(({ org, member }) => [member, `${org}/${member}`].includes(who));
  if (found === undefined || others.length > 0)
    throw usageError(
      `--kube-user ${text}: must name one of ${all.map(({ org, member }) => `${org}/${member}`).join(', ')}`,
    );
  if (user === 'system:anonymous')
    throw usageError(`--kube-user ${text}: this user stands for anybody who has no credentials`);
  refuseWildcard(user);
  return { cluster: clusterName as ClusterId, user, ...found };
}

/** The user mappings of the genesis. Throws CLI_USAGE, CLI_FOUNDING. */
export function planUserBindings(
  terminal: Terminal,
  orgs: readonly Founder[],
  options: PeopleOptions & GatePlanOptions,
): readonly UserBinding[] {
  const stated = (options.kubeUser ?? []).map((text) => userBindingIn(orgs, text)).filter(({ user }) => user !== '');
  const twice = stated.find(({ user }, i) => stated.findIndex((other) => other.user === user) !== i);
  const remedy = twice && userNameWarning(twice.user);
  if (twice !== undefined)
    throw usageError(
      `the Kubernetes user ${twice.user} is given twice, but a user can belong to only one member (--kube-user)${remedy ? `; ${remedy}` : ''}`,
    );
  // A repeated `init` must make the same genesis.
  const bindings = joinedGenesis(terminal, options)?.bindings ?? stated.toSorted((a, b) => (a.user < b.user ? -1 : 1));
  for (const { user, org, member } of stated)
    if (!bindings.some((kept) => kept.user === user && kept.org === org && kept.member === member))
      refuse(
        `the chain ${options.name} was created without this Kubernetes user for ${org}/${member}`,
        `Adding it needs a vote: \`kubectl chain propose binding --kube-user ${user} --member ${org}/${member}\`.`,
      );
  const unbound = options.onCall?.find((name) => !bindings.some(({ member }) => member === name));
  if (unbound !== undefined)
    throw usageError(
      `--on-call ${unbound}: break-glass needs the member's Kubernetes user, so add --kube-user ${unbound}=USER`,
    );
  return bindings;
}

/** The part of the cluster record that `--may-repair` chooses. Throws CLI_USAGE, CLI_FOUNDING. */
export function planRecoveryUsers(
  terminal: Terminal,
  cluster: GateFields,
  people: Pick<Terms, 'orgs' | 'bindings'>,
  options: PeopleOptions & GatePlanOptions,
): Pick<ClusterRecord, 'recoveryUsers'> {
  const { mayRepair } = options;
  if (mayRepair === undefined) return {};
  const recoveryUsers = chosenRecoveryUsers(cluster, people, { mayRepair });
  if (joinedGenesis(terminal, options) === undefined) return { recoveryUsers };
  if (recoveryUsers.some((user) => cluster.recoveryUsers?.includes(user) !== true))
    refuse(
      `the chain ${options.name} was created without --may-repair ${mayRepair.join(' ')}`,
      `Adding it needs a vote: \`kubectl chain propose cluster --may-repair ${mayRepair.join(' ')}\`.`,
    );
  return {};
}

/** What these people will not be able to do when they need it. */
export function peopleWarnings({ orgs, bindings, clusters }: Terms): readonly Text[] {
  const unbound = (role: MemberRole): string =>
    orgs
      .flatMap((org) => holders(org, role).map((name) => `${org.name}/${name}`))
      .filter((who) => !bindings.some(({ org, member }) => `${org}/${member}` === who))
      .join(', ');
  const [company, ...others] = orgs;
  const isOnHost = company?.validator !== undefined && !company.validator.peerAddress.includes('.svc:');
  return [
    ...bindings.flatMap(({ user, member }) => (member === null ? [] : (userNameWarning(user) ?? []))),
    ...when(
      orgs.every((org) => holders(org, 'emergency').length === 0),
      `nobody is on call (has the role emergency), so nobody can open break-glass${others.length === 0 ? '' : ' or use a ticket'} (--on-call)`,
    ),
    ...when(
      unbound('emergency') !== '',
      `${unbound('emergency')} cannot open break-glass without a Kubernetes user (init --kube-user)`,
    ),
    ...(company === undefined || others.length > 0
      ? []
      : [
          ...when(
            unbound('member') !== '' && !isOnHost,
            `without a Kubernetes user, ${unbound('member')} will get no access to the node's pod (init --kube-user)`,
          ),
          ...when(
            holders(company, 'emergency').length > 0 && clusters.every(({ recoveryUsers }) => !recoveryUsers),
            'while the node is down, break-glass does not work, and only a cluster-admin can fix production (--may-repair)',
          ),
          ...lostKeyWarnings(company),
        ]),
  ];
}

function lostKeyWarnings(company: Founder): readonly Text[] {
  if ((company.committee ?? holders(company, 'member')).length === company.votesRequired)
    return [
      say`if one key is lost, nobody can freeze it, and too few voters remain to pass any vote. Add a member with \`${toPropose('member')}\``,
    ];
  const [first = 'a member', second] = holders(company, 'operator');
  return when(second === undefined, `if ${first} loses a key, no colleague can freeze it (--may-freeze)`);
}
