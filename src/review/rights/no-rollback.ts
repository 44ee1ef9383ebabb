import { nativeBackend } from '../../crypto/index.ts';
import { GRANTS, isRunnable } from '../../modules/admission/grants/rules.ts';
import { onlyRestarts } from '../../modules/admission/results/leads-to.ts';
import { doubtEndMs } from '../../modules/admission/results/way-back.ts';
import { ungovernedRequests } from '../../modules/proposals/details.ts';
import { exactDuration } from '../../text/durations.ts';
import { say } from '../../text/sentence.ts';
import { otherRecreationStep } from '../proposal/recreation-steps.ts';
import type { Granting, Held, HeldRights } from './held.ts';
import { momentOf, namedOrCounted, titlesOf, type Statement } from './lines.ts';
import { policiesOfReverse, rollbackStops } from './rollback-stops.ts';

const REASONS: Partial<Record<NonNullable<Held['way']>, string>> = {
  owners: 'it changes who owns the object',
  unratified: 'the old object contains an emergency change, which would have to be ratified first',
  bypass: 'the old object contains a change that bypassed the gate, which would have to be ratified first',
  unguarded: 'the gate cannot check who writes this kind, and no vote has approved the old object',
  replaced: 'the object has changed since',
  none: 'the old object could not be accepted when the change was applied',
};

/** Where there is no way back, or only a late one or a part of it, and why. */
export function rollbackLimits(proposal: Granting, rights: HeldRights): readonly Statement[] {
  if (proposal.grants === undefined)
    return [{ kind: 'no-rollback', text: 'no rollback and no reruns: this proposal lists no such rights' }];
  const { changes, followUps } = rights;
  const of = (some: readonly Held[], titles = namedOrCounted(titlesOf(some))): string =>
    titlesOf(some).length === titlesOf(changes).length ? '' : ` of ${titles}`;
  const reverted = titlesOf(followUps.filter(({ names }) => names.includes('revert')));
  const without = changes.filter(
    (one) =>
      !one.names.some((name) => GRANTS[name].right === 'roll-back') && !reverted.includes(titlesOf([one])[0] ?? ''),
  );
  // Nobody expects a hook to be undone.
  const lasting = without.filter(({ change }) => !change.commitment.passing || without.length === changes.length);
  const free = lasting.filter((one) => isFreelyUndone(one, rights));
  const doubted = changes.filter(({ way }) => way === 'unexplained');
  const rescaled = changes.filter(({ losesReplicas }) => losesReplicas);
  const opens =
    proposal.openedMs === undefined
      ? `${exactDuration(doubtEndMs(0))} after proposing`
      : say`at ${momentOf(doubtEndMs(proposal.openedMs))}`;
  return [
    ...(free.length === 0
      ? []
      : [{ kind: 'free-rollback', text: `a rollback${of(free)} needs no vote, because no policy governs it` }]),
    ...[
      ...Map.groupBy(
        lasting.filter((one) => !free.includes(one)),
        (one) => reasonOf(one, rights),
      ),
    ].map(
      // No diff says which objects have these reasons.
      ([why, some]) => ({
        kind: 'no-rollback',
        text: `no rollback${of(some, some[0]?.way && titlesOf(some).join(', '))}: ${why}`,
      }),
    ),
    ...(doubted.length === 0
      ? []
      : [
          {
            kind: 'late-rollback',
            text: say`no record explains the old object${of(doubted)}: a rollback becomes possible only ${opens}, and not at all if the object turns out to have bypassed the gate`,
          },
        ]),
    ...(rescaled.length === 0
      ? []
      : [
          {
            kind: 'loses-replicas',
            text: `a rollback does not restore the replicas${of(rescaled)}: the old replica count was never accepted`,
          },
        ]),
    ...rollbackStops(rights, ungovernedRequests(proposal.details, nativeBackend.sha256)),
  ];
}

/** A policy may govern the creation of an object and not its deletion, or the reverse. */
function isFreelyUndone({ change, names }: Held, { changes, policies }: HeldRights): boolean {
  const { attributes, commitment } = change;
  const isWhole = attributes.subresource === '' && ['CREATE', 'DELETE'].includes(attributes.operation);
  const steps = changes.map((one) => one.change.attributes);
  // What has run cannot be undone, and a recreation has lost its old object.
  if (
    !isWhole ||
    commitment.passing ||
    names.includes('discard') ||
    isRunnable(attributes) ||
    otherRecreationStep(steps, attributes) >= 0
  )
    return false;
  // Nobody knows yet whether the reverse meets a condition.
  return policiesOfReverse({ ...change, attributes: { ...attributes, unmet: [] } }, policies) === undefined;
}

/** The reasons of `grantsOf`, unless the state of the object has one. */
function reasonOf({ change, way, names }: Held, { list, changes }: HeldRights): string {
  const { attributes, commitment, binding } = change;
  const { operation, subresource, generatedName } = attributes;
  const known = way && REASONS[way];
  if (known !== undefined) return known;
  if (names.includes('discard')) return 'deleting the Pod does not undo what it has done';
  if (subresource === 'scale') return 'scaling back needs another vote';
  if (subresource !== '' || operation === 'CONNECT') return 'nothing can undo this request';
  if (binding === 'result' && onlyRestarts(change)) return 'a restart changes no content';
  if (commitment.passing) return 'running a hook cannot be undone';
  const steps = changes.map((one) => one.change.attributes);
  if (otherRecreationStep(steps, attributes) >= 0) return 'the old object is deleted, and a new one takes its place';
  if (binding !== 'result' && (operation === 'UPDATE' || list.release))
    return `the approval scope (binding) is ${binding}, but a rollback needs result`;
  if (operation === 'DELETE')
    return isRunnable(attributes) ? 'creating it again would run it' : 'creating it again needs another vote';
  return generatedName ? 'its name is not known yet' : 'deleting it needs another vote';
}
