/** A vote on the configuration, reduced to what it leaves different. */
import { configSubject } from '../../../client/config-title.ts';
import type { PolicySpec } from '../../../governance/policy.ts';
import { idOf } from '../../../governance/teams/roster.ts';
import type {
  ChainParams,
  ClusterRecord,
  ConfigPolicy,
  Member,
  Organisation,
  Team,
  UserBinding,
} from '../../../types/chain.ts';
import type { ConfigChange } from '../../../types/config-change.ts';
import type { Staff } from '../../chain/staff.ts';
import { missingIn, type ChangeOf } from '../change-review.ts';
import { staffAfter } from '../committee/staff.ts';

/** One change, with its document before and after it. Undefined stands for a document that does not exist. */
export interface Step<T = unknown, Change = ConfigChange> {
  readonly change: Change;
  readonly before?: T | undefined;
  readonly after?: T | undefined;
}

interface Documents {
  member: Member;
  binding: UserBinding;
  team: Team;
  committee: readonly string[];
  'votes-required': number;
  policy: PolicySpec;
  cluster: ClusterRecord;
  params: ChainParams;
  'config-policy': ConfigPolicy;
}

export type StepOf<Kind extends keyof Documents> = Step<
  Documents[Kind],
  ChangeOf<Extract<ConfigChange['type'], `${Kind}-${'put' | 'delete'}`>>
>;

/** The configuration before the vote. */
export interface Setting extends Staff {
  readonly clusters: readonly ClusterRecord[];
  /** Only today's members are known, although the vote has ended. They say little about that time. */
  readonly isOutdated?: boolean;
}

export const memberIdOf = (change: StepOf<'member'>['change']): string =>
  idOf({ org: change.org, member: change.type === 'member-put' ? change.member.name : change.name });

export class Vote {
  readonly before: Setting;
  readonly orgsAfter: readonly Organisation[];
  readonly policiesAfter: ReadonlyMap<string, PolicySpec>;
  /** The former record of each member who only gets another name, by the new ORG/MEMBER. */
  readonly renamedMembers = new Map<string, Member>();
  /** The people who join, as ORG/MEMBER. */
  readonly newcomers: readonly string[];
  readonly #steps: readonly Step[];
  /** Of members and teams, by their old name. Only that of a member has a slash. */
  readonly #newNames = new Map<string, string>();

  constructor(before: Setting, steps: readonly Step[]) {
    this.before = before;
    this.#steps = steps;
    const changes = steps.map(({ change }) => change);
    this.orgsAfter = staffAfter(before, changes).orgs;
    const policies = new Map(before.policies.map(({ name, spec }) => [name, spec]));
    for (const { change, after } of this.steps('policy'))
      if (after === undefined) policies.delete(change.name);
      else policies.set(change.name, after);
    this.policiesAfter = policies;
    this.newcomers = this.#followMembers();
    this.#followTeams();
  }

  /** One step for each document, from before the first change of it to after the last. It has that last change. */
  steps<Kind extends keyof Documents>(kind: Kind): readonly StepOf<Kind>[] {
    const own = this.#steps.filter(({ change }) => [`${kind}-put`, `${kind}-delete`].includes(change.type));
    const bySubject = Map.groupBy(own, ({ change }) => configSubject(change));
    return [...bySubject.values()].map((all) => ({ ...all.at(-1), before: all[0]?.before }) as StepOf<Kind>);
  }

  /** The name that a team, or ORG/MEMBER, has after the vote. */
  readonly newName = (name: string): string => this.#newNames.get(name) ?? name;

  /** Whether ORG/MEMBER is a member after the vote. If nothing says so for that time, they count as one. */
  stays(id: string): boolean {
    if (this.before.isOutdated)
      return !this.steps('member').some(({ change, after }) => !after && memberIdOf(change) === id);
    return this.orgsAfter.some(({ name: org, members }) =>
      members.some(({ name }) => idOf({ org, member: name }) === id),
    );
  }

  /** A member who is removed and added with the same key is the same person. Returns those who are really new. */
  #followMembers(): readonly string[] {
    const steps = this.steps('member');
    const removed = new Map(steps.flatMap((one) => (one.before && !one.after ? [[one.before.key, one] as const] : [])));
    return steps.flatMap(({ change, before, after }) => {
      if (before !== undefined || after === undefined) return [];
      const former = removed.get(after.key);
      if (former?.before === undefined || former.change.org !== change.org) return memberIdOf(change);
      this.#newNames.set(memberIdOf(former.change), memberIdOf(change));
      this.renamedMembers.set(memberIdOf(change), former.before);
      return [];
    });
  }

  /** A new team stands for a deleted one if nobody from another team gets into it. */
  #followTeams(): void {
    const steps = this.steps('team');
    const added = steps.flatMap(({ before, after }) => (before === undefined && after ? after : []));
    for (const { before, after } of steps) {
      if (before === undefined || after !== undefined) continue;
      const allowed = [...before.members.map(this.newName), ...this.newcomers];
      const heir = added.find(({ members }) => missingIn(allowed, members).length === 0);
      if (heir !== undefined) this.#newNames.set(before.name, heir.name);
    }
  }
}
