/** Who may do what in a company with teams, as the manual says it. It imports nothing of the product. */
import { FOUNDERS, PAY, SHOP } from '../../modules/committee/two-teams.ts';
import { PEOPLE, PIPELINE, type Act } from './acts.ts';

export const HOUR_MS = 3_600_000;

/** `may`: the vote is in order, but the chain can refuse its content, such as a team that would be too small. */
export type Answer = 'must' | 'may' | 'never';

const certainly = (isAllowed: boolean): Answer => (isAllowed ? 'must' : 'never');

export class Oracle {
  nowMs = 0;
  readonly members = new Set(PEOPLE);
  readonly committee = new Set(FOUNDERS);
  readonly teams = new Map(Object.entries({ pay: new Set(PAY), shop: new Set(SHOP) }));
  readonly frozen = new Set<string>();
  readonly #owners = new Map(Object.entries({ pay: 'pay', shop: 'shop' }));
  readonly #stepIns = new Map<string, number>();
  readonly #brakes: { by?: string; namespace: string; team: string | undefined; sinceMs: number }[] = [];

  answer(act: Act): Answer {
    const { kind, by, namespace, person } = act;
    if (kind === 'wait') return 'must';
    if (kind === 'leaver') return this.#canSign(person) ? 'may' : 'never';
    if (by !== PIPELINE && !this.#canSign(by)) return 'never';
    const owner = this.#owners.get(namespace);
    switch (kind) {
      case 'change':
        return certainly(this.#hasTwoPeople(act) && this.#brakesOn(namespace).length === 0);
      case 'access':
        return certainly(this.#hasTwoPeople(act));
      case 'exemption':
        return certainly(owner === undefined ? this.#hasCommittee(act) : this.#hasTwoPeople(act));
      case 'planned brake':
        return certainly(act.isForTeam ? act.team === owner && this.#hasTwoPeople(act) : this.#hasCommittee(act));
      case 'brake':
        return certainly(this.#mayBrake(act));
      case 'night':
        return certainly(by !== PIPELINE && (act.isForTeam ? this.#actsAsOwner(act) : owner === undefined));
      default:
        // In a vote about a member, the committee's leavers can be heard too.
        return this.#countIn(act.voters, this.committee) >= 2 ? 'may' : 'never';
    }
  }

  /** Whether the voters of this night have ratified it. */
  ratifies(act: Act): Answer {
    const others = { ...act, voters: act.voters.filter((one) => one !== act.by && this.#canSign(one)) };
    if (!act.isForTeam) return certainly(others.voters.length >= 2);
    const colleagues = [...this.members].filter(
      (one) => one !== act.by && this.#canSign(one) && this.#actsFor(one, act.team),
    );
    // The committee does without the one who acted, if that is one of its two members.
    if (colleagues.length === 0) return this.#countIn(others.voters, this.committee) > 0 ? 'may' : 'never';
    if (!others.voters.some((one) => colleagues.includes(one))) return 'never';
    return this.#brakesOn(act.namespace).some(({ team }) => team === undefined) ? 'may' : 'must';
  }

  /** Call this when the act has succeeded. */
  note({ kind, by, namespace, team, isForTeam, person, voters }: Act): void {
    const toggle = (set: Set<string> | undefined): unknown => set?.delete(person) === true || set?.add(person);
    const brake = { namespace, team: isForTeam ? team : undefined, sinceMs: this.nowMs };
    if (kind === 'brake') this.#brakes.push({ ...brake, by });
    if (kind === 'planned brake') this.#brakes.push(brake);
    if (kind === 'team') toggle(this.teams.get(team));
    if (kind === 'seat') toggle(this.committee);
    if (kind === 'handover') this.#owners.set(namespace, team);
    if (kind === 'step-in') this.#stepIns.set(team, this.nowMs + HOUR_MS);
    if (kind === 'leaver') this.frozen.add(person);
    if (kind === 'thaw') this.frozen.delete(person);
    if (kind === 'wait') this.nowMs += 2 * HOUR_MS;
    if (kind === 'removal')
      for (const set of [this.members, this.committee, this.frozen, ...this.teams.values()]) set.delete(person);
    // The keys that approved a vote about a member count again if the committee could not vote without them.
    if (kind !== 'leaver' && this.committee.difference(this.frozen).size < 2)
      for (const one of this.committee.intersection(new Set(voters))) this.frozen.delete(one);
  }

  #canSign(person: string): boolean {
    return this.members.has(person) && !this.frozen.has(person);
  }

  #countIn(people: readonly string[], set: ReadonlySet<string>): number {
    return people.filter((one) => set.has(one)).length;
  }

  #actsFor(person: string, team: string): boolean {
    const hasSteppedIn = this.committee.has(person) && this.nowMs < (this.#stepIns.get(team) ?? 0);
    return hasSteppedIn || this.teams.get(team)?.has(person) === true;
  }

  #actsAsOwner({ by, team, namespace }: Act): boolean {
    return this.#owners.get(namespace) === team && this.#actsFor(by, team);
  }

  #hasCommittee({ voters }: Act): boolean {
    return voters.filter((one) => this.#canSign(one) && this.committee.has(one)).length >= 2;
  }

  /** Its author and a member of the team, or two members. Without a team, any two. */
  #hasTwoPeople({ by, voters, namespace }: Act): boolean {
    const owner = this.#owners.get(namespace);
    const counts = (one: string): boolean => owner === undefined || one === by || this.#actsFor(one, owner);
    return voters.filter((one) => this.#canSign(one) && counts(one)).length >= 2;
  }

  /** The founders are operators. Everybody must pause for a day after a brake. */
  #mayBrake(act: Act): boolean {
    const { by, namespace, isForTeam } = act;
    if (by === PIPELINE || this.#brakes.some((one) => one.by === by && this.nowMs < one.sinceMs + 25 * HOUR_MS))
      return false;
    if (isForTeam) return this.#actsAsOwner(act);
    return FOUNDERS.includes(by) || this.committee.has(by) || !this.#owners.has(namespace);
  }

  #brakesOn(namespace: string) {
    return this.#brakes.filter(
      (one) =>
        one.namespace === namespace &&
        this.nowMs < one.sinceMs + HOUR_MS &&
        (one.team === undefined || one.team === this.#owners.get(namespace)),
    );
  }
}
