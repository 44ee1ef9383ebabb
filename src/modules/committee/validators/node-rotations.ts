import type { Hash, OrgId } from '../../../types/brand.ts';
import type { Validator } from '../../../types/chain.ts';
import { SINCE_VERSION } from '../../../types/rules.ts';
import { ChainError } from '../../../errors/chain-error.ts';
import { keysOf } from '../../../ledger/descriptor.ts';
import { versionAt } from '../../../execution/config-refusal.ts';
import type { Execution } from '../../../execution/execution.ts';
import { rotationsKey, type PastRotation } from '../state-keys.ts';
import { liveProposalIds, proposalById } from '../../proposals/proposals.ts';

/**
 * Each rotation is a new validator set, which stays in the state and whose handover every client must verify, and no other change of the set is possible
 * until it is handed over. This is enough to replace all three keys twice, and two of them a third time.
 */
const ROTATIONS_MAX = 8;
const WINDOW_DAYS = 30;
const WINDOW_MS = WINDOW_DAYS * 86_400_000;

function rotationsOf(x: Execution, org: OrgId): readonly PastRotation[] {
  return x.docs.get(rotationsKey(org)) ?? [];
}

/** The node replaces one of its keys itself. Throws LEDGER_ROTATION_LIMIT. */
export function noteRotation(x: Execution, before: Validator): void {
  if (x.appVersion < SINCE_VERSION.limitedRotations) return;
  const all = rotationsOf(x, before.org);
  const recent = all.filter(({ atMs }) => x.timeMs < atMs + WINDOW_MS);
  const oldest = recent.at(-ROTATIONS_MAX);
  if (oldest !== undefined) {
    const hours = Math.ceil((oldest.atMs + WINDOW_MS - x.timeMs) / 3_600_000);
    throw new ChainError('LEDGER_ROTATION_LIMIT', { node: before.id, max: ROTATIONS_MAX, days: WINDOW_DAYS, hours });
  }
  // A vote may take longer than the window.
  const voted = liveProposalIds(x.docs)
    .flatMap((id) => proposalById(x, id).config)
    .flatMap((change) => ('replaces' in change ? [change.replaces] : []));
  const kept = all.filter((one) => recent.includes(one) || voted.includes(versionAt(x, one.before) as Hash));
  x.docs.put(rotationsKey(before.org), [...kept, { atMs: x.timeMs, before }]);
}

/**
 * The version of a validator that a vote replaces by `next`, or removes: also one from before the node replaced its keys itself. Otherwise it could always
 * escape the vote. But such a vote must not bring back a key that the node has given up since, because that may be stolen.
 */
export function votedValidator(
  x: Execution,
  current: Validator | undefined,
  next: Validator | null,
  replaces: Hash | null,
): Validator | undefined {
  if (current === undefined) return undefined;
  const former = rotationsOf(x, current.org).map(({ before }) => before);
  const givenUp = former.flatMap(keysOf).filter((key) => !keysOf(current).includes(key));
  if (next !== null && keysOf(next).some((key) => givenUp.includes(key))) return current;
  return former.find((one) => versionAt(x, one) === replaces) ?? current;
}

export function forgetRotations(x: Execution, org: OrgId): void {
  if (rotationsOf(x, org).length > 0) x.docs.delete(rotationsKey(org));
}
