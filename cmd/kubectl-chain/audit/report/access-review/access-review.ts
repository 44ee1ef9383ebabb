/** Who held which right in the period of a report, from when to when, and who voted for that. */
import { timeOf } from '../../../../../src/client/time-text.ts';
import { memberIdOf } from '../../../../../src/review/configuration/net-effect/vote.ts';
import type { Configuration, Era } from '../configuration.ts';
import type { Row } from '../row.ts';
import type { Scope } from '../scope.ts';
import type { Source } from '../source/source.ts';
import { frozenKeys, type FrozenKey } from './frozen-keys.ts';
import { holdersIn, type HeldRight } from './rights.ts';
import { withinScope } from './within-scope.ts';

export type AccessVote = Pick<Row, 'proposal' | 'time' | 'author' | 'approvers' | 'reason'>;

/** Fields may be added, never removed. One vote can give hundreds of rights, so each vote is listed once. */
export interface AccessReview {
  readonly rights: readonly HeldRight[];
  readonly frozenKeys: readonly FrozenKey[];
  readonly votes: readonly AccessVote[];
}

const CAN_MOVE_RIGHTS = /^(member|team|committee|binding|policy|exemption|cluster|validator)-/;

export async function accessReview(source: Source, scope: Scope, configuration: Configuration): Promise<AccessReview> {
  const eras = configuration.eras.filter(
    ({ fromMs, changes }, i) =>
      i === 0 || (fromMs <= scope.untilMs && changes.some(({ type }) => CAN_MOVE_RIGHTS.test(type))),
  );
  const { genesis } = await source.genesis();
  const since = timeOf(scope.sinceMs);
  const isInPeriod = ({ until }: Pick<HeldRight, 'until'>): boolean => until === null || until >= since;
  const all = scope.untilMs < genesis.createdMs ? [] : heldRights(eras, configuration, timeOf(genesis.createdMs));
  const rights = withinScope(all.filter(isInPeriod), scope, configuration).toSorted((a, b) =>
    a.member === b.member ? 0 : a.member < b.member ? -1 : 1,
  );
  const members = new Set(rights.map(({ member }) => member));
  const frozen = (await frozenKeys(source, scope, eras)).filter((one) => isInPeriod(one) && members.has(one.member));
  const named = new Set([...rights.flatMap((one) => [one.givenBy, one.endedBy]), ...frozen.map((one) => one.endedBy)]);
  const votes = eras
    .flatMap(({ vote }) => (vote && named.has(vote.proposal) ? vote : []))
    .map(({ proposal, time, author, approvers, reason }) => ({ proposal, time, author, approvers, reason }));
  return { rights, frozenKeys: frozen, votes };
}

/** Compares the rights after each vote with those before it, so it misses no way in which a vote can move one. Oldest first. */
function heldRights(eras: readonly Era[], configuration: Configuration, foundedAt: string): readonly HeldRight[] {
  const all: HeldRight[] = [];
  /** For each right, the position in `all` of each present holder. */
  const open = new Map<string, Map<string, number>>();
  for (const era of eras) {
    const { time = foundedAt, proposal = null } = era.vote ?? {};
    const holders = new Map(holdersIn(era, configuration).map((one) => [`${one[0].right} ${one[0].name}`, one]));
    for (const [key, held] of open) {
      const present = new Set(holders.get(key)?.[1]);
      for (const [member, at] of held) {
        if (present.has(member)) continue;
        const left = isRemoved(era, member) && { left: true as const };
        all[at] = { ...(all[at] as HeldRight), until: time, endedBy: proposal, ...left };
        held.delete(member);
      }
    }
    for (const [key, [right, members]] of holders) {
      const held = open.getOrInsertComputed(key, () => new Map());
      for (const member of members)
        if (!held.has(member))
          held.set(
            member,
            all.push({ member, ...right, since: time, givenBy: proposal, until: null, endedBy: null }) - 1,
          );
    }
  }
  return all;
}

const isRemoved = ({ changes }: Era, id: string): boolean =>
  changes.some((change) =>
    change.type === 'member-delete'
      ? memberIdOf(change) === id
      : change.type === 'validator-remove' && id.startsWith(`${change.org}/`),
  );
