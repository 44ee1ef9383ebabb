/** Who gains or loses a vote on the configuration. */
import { counted } from '../../../codec/english.ts';
import { hasOnlyPasskey } from '../../../governance/members/passkeys.ts';
import type { Member, Organisation } from '../../../types/chain.ts';
import type { ConfigChange } from '../../../types/config-change.ts';
import { organisations } from '../../chain/state-documents.ts';
import { missingIn, when, type ChangeOf, type PartialReview } from '../change-review.ts';
import { compare } from '../comparison.ts';
import type { ReviewContext } from '../review-context.ts';

export const COMMITTEE_POWERS = 'votes on members, teams, policies and parameters';

export async function reviewCommittee(
  context: ReviewContext,
  change: ChangeOf<'committee-put'>,
): Promise<PartialReview> {
  const orgs = await organisations(context.sources);
  const org = orgs.find(({ name }) => name === change.org);
  return compare<readonly string[]>(context, change, {
    inForce: org?.committee,
    after: change.members,
    async *candidates() {
      const { genesis } = await context.sources.reader.genesis();
      yield* genesis.orgs.flatMap(({ committee }) => (committee ? [committee] : []));
      for await (const [earlier] of context.earlierChanges())
        if (earlier.type === 'committee-put' && earlier.org === change.org) yield earlier.members;
    },
    shown: (committee) => ({ committee }),
    effects: () => ({ warnings: spareSeatWarnings(context.isPending ? orgs : [], change.members) }),
  });
}

/** Nobody outside the committee can help if it loses a key that it needs, except other organisations. */
export function spareSeatWarnings(
  [org, other]: readonly Organisation[],
  committee: readonly string[],
): readonly string[] {
  if (org === undefined || other !== undefined) return [];
  const { members, votesRequired } = org;
  const able = committee.filter((name) => members.find((one) => one.name === name)?.frozen !== true);
  return when(
    able.length <= votesRequired,
    `the committee would have ${counted(able.length, 'usable key')}, and its vote needs ${votesRequired}: if one key is lost, it cannot vote, not even to replace that key`,
  );
}

/** What the review of one member says about their seat. `all`: the changes of the same proposal. */
export function seatEffects(
  orgs: readonly Organisation[],
  org: Organisation,
  before: Member | undefined,
  after: Member | undefined,
  all: readonly ConfigChange[],
): PartialReview {
  const { name = '' } = after ?? before ?? {};
  const who = `${org.name}/${name}`;
  const put = all.findLast(
    (one): one is ChangeOf<'committee-put'> => one.type === 'committee-put' && one.org === org.name,
  );
  const committee = put?.members ?? org.committee;
  const isSeated = committee?.includes(name) ?? true;
  if (after?.roles.includes('member') !== true || hasOnlyPasskey(after)) {
    if (committee === undefined || !isSeated) return {};
    const warnings = spareSeatWarnings(orgs, missingIn([name], committee));
    return { warnings, notes: [`${who} leaves the committee`] };
  }
  const isNewVoter = before?.key !== after.key || !before.roles.includes('member');
  const unnamed = committee === undefined ? ', as every voter is until a vote names one' : '';
  const seat = isSeated ? `in the committee${unnamed}` : 'not in the committee, so does not vote on the configuration';
  return { notes: when(isNewVoter, `${who} is ${seat}`) };
}
