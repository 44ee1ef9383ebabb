/** What the policies let through after a vote that they did not before it. */
import { isDeepStrictEqual } from 'node:util';
import { canVote } from '../../../governance/electors.ts';
import type { PolicySpec } from '../../../governance/policy.ts';
import type { Organisation } from '../../../types/chain.ts';
import { anyCompanyLines, placedDeployers } from '../../coverage/deployers.ts';
import { missingIn, when, type ChangeOf, type PartialReview } from '../change-review.ts';
import { CLUSTER_WIDE, INDIRECT_TEXT } from '../policies/cluster-wide.ts';
import { handover } from '../policies/handover.ts';
import { passkeyWeakenings } from '../policies/passkey-notes.ts';
import { policyWeakenings, selectorText, uncovered } from '../policies/policy-weakenings.ts';
import { neededVotes, placesText } from '../policies/policy-words.ts';
import { exemptionWeakenings, readableExemptions } from '../policies/review-exemption.ts';
import { reopened } from '../policies/zone-notes.ts';
import type { Step, StepOf, Vote } from './vote.ts';

export function policyEffects(vote: Vote, { change: { name }, before, after }: StepOf<'policy'>): PartialReview {
  if (before === undefined || before.mode === 'warn') return { weakenings: after ? firstWeakenings(vote, after) : [] };
  const old = withNewNames(vote, before);
  // What another policy demands just as strictly has only moved there.
  const moves = uncovered(old.match, after?.match ?? []).flatMap((entry) => {
    const part = { ...old, match: [entry] };
    const [heir] = vote.policiesAfter
      .entries()
      .filter(([other, spec]) => other !== name && isAsStrict(vote, part, spec));
    return heir ? { entry, heir: heir[0] } : [];
  });
  const moved = moves.map(({ entry }) => entry);
  const kept = { ...old, match: missingIn(moved, old.match) };
  // The review of a handover says itself what `cluster-wide` takes over.
  const notes = moves
    .filter(({ heir }) => heir !== CLUSTER_WIDE || after === undefined)
    .map(({ entry, heir }) => `policy ${heir} asks for at least the same votes on: ${selectorText(entry)}`);
  if (kept.match.length === 0) return { weakenings: after ? firstWeakenings(vote, after) : [], notes };
  const electorate = vote.before.orgs.filter(canVote);
  if (after === undefined)
    return { weakenings: removalWeakenings(kept, vote.before.isOutdated ? undefined : electorate), notes };
  const handed = handover(kept, after, vote.policiesAfter, electorate);
  return { weakenings: [...handed.weakenings, ...changeWeakenings(vote, handed.before ?? kept, after)], notes };
}

/** A new policy only adds demands, except for the rights that it gives. A renamed one gives none that were not there. */
function firstWeakenings(vote: Vote, spec: PolicySpec): readonly string[] {
  const isRenamed = vote
    .steps('policy')
    .some(({ before, after }) => before && !after && isDeepStrictEqual(withNewNames(vote, before), spec));
  if (isRenamed) return [];
  return [...anyCompanyLines(placedDeployers(spec)), ...passkeyWeakenings(undefined, spec.require.passkeys)];
}

const isAsStrict = (vote: Vote, old: PolicySpec, next: PolicySpec): boolean =>
  uncovered(old.match, next.match).length === 0 && changeWeakenings(vote, old, withinPlacesOf(old, next)).length === 0;

/** The deployers of a policy reach as far as its `match`, and only those in the old places are compared. */
const withinPlacesOf = ({ match }: PolicySpec, spec: PolicySpec): PolicySpec => ({ ...spec, match });

function withNewNames({ newName }: Vote, spec: PolicySpec): PolicySpec {
  const approvers = spec.require.approvers?.map((group) => ({
    ...group,
    teams: group.teams.map(newName),
    members: group.members.map(newName),
  }));
  return {
    ...spec,
    ...(spec.owner !== undefined && { owner: newName(spec.owner) }),
    require: { ...spec.require, ...(approvers && { approvers }) },
  };
}

function changeWeakenings({ before: { orgs, clusters } }: Vote, old: PolicySpec, next: PolicySpec): readonly string[] {
  // The only organisation is never excluded.
  const isFreed =
    orgs.length === 1 &&
    old.require.excludeAuthor === 'person' &&
    next.require.excludeAuthor === 'org' &&
    next.require.approvers === undefined;
  return [...policyWeakenings(old, next), ...when(isFreed, 'the author may vote'), ...reopened(clusters, old, next)];
}

/** Names everything that the policy matched. */
function removalWeakenings(spec: PolicySpec, electorate: readonly Organisation[] | undefined): readonly string[] {
  const votes = electorate ? `the approval of ${neededVotes(spec.require, electorate, 'count')}` : 'its votes';
  return [
    `a change in ${placesText([spec])} no longer needs ${votes}`,
    ...when(
      spec.require.reason !== undefined,
      `such a change no longer needs a reason that matches ${spec.require.reason}`,
    ),
    ...spec.match.map((selector) => `it stops governing: ${selectorText(selector)}`),
    ...when(spec.indirectChanges === true, `it stops governing ${INDIRECT_TEXT}`),
  ];
}

/**
 * An entry that a later change of the same vote removes again is never in force. But it still counts if something is added after it:
 * that may be a part of the entry, and would pass as a mere narrowing.
 */
export function exemptionEffects(change: ChangeOf<'exemption-put'>, later: readonly Step[]): PartialReview {
  const { added = [], removed = [] } = readableExemptions(change) ?? {};
  const edits = later.flatMap(({ change: one }) =>
    one.type === 'exemption-put' && one.policy === change.policy ? one : [],
  );
  const mayAddAgain =
    edits.some((one) => readableExemptions(one)?.added.length !== 0) ||
    later.some(({ change: one }) => one.type === 'policy-put' && one.name === change.policy);
  const undone = edits.flatMap((one) => (one.delayMs === undefined ? (readableExemptions(one)?.removed ?? []) : []));
  const lasting = added.filter((entry) => mayAddAgain || !undone.some((one) => isDeepStrictEqual(one, entry)));
  return { weakenings: exemptionWeakenings({ added: lasting, removed }) };
}
