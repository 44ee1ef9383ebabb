import { warning, type Problem } from '../../../../src/client/problems/problem.ts';
import { OPEN_PER_ORG_MAX, OPEN_PER_REQUESTER_MAX } from '../../../../src/modules/committee/proposal-room.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import { command, joined, named, say } from '../../../../src/text/sentence.ts';

const WARNED_SHARE = 0.8;
const NAMED_USERS_MAX = 3;

/** Warns of each limit on open proposals that is nearly reached, and names who fills it. */
export function queueProblems(live: readonly { readonly proposal: Proposal }[]): readonly Problem[] {
  const open = live.map(({ proposal }) => proposal).filter(({ state }) => state === 'OPEN');
  const nearlyFull = (max: number, keyOf: (proposal: Proposal) => string): readonly (readonly Proposal[])[] =>
    [...Map.groupBy(open, keyOf).values()].filter(({ length }) => length >= max * WARNED_SHARE);
  const ofUsers = nearlyFull(OPEN_PER_REQUESTER_MAX, ({ cluster, requester }) => `${cluster} ${requester.user}`).map(
    (queue) =>
      say`${named(queue[0]?.requester.user ?? '')} has ${queue.length} open proposals, and the limit for one user is ${OPEN_PER_REQUESTER_MAX}`,
  );
  const shared = nearlyFull(OPEN_PER_ORG_MAX, ({ kind, requester }) => `${kind} ${requester.org ?? ''}`).map(
    (queue) =>
      say`${queue.length} open proposals share a limit of ${OPEN_PER_ORG_MAX}, led by ${joined(heaviestUsers(queue), ', ')}`,
  );
  const step = command('kubectl chain proposals --state OPEN');
  return [...ofUsers, ...shared].map((text) => warning('queue', say`${text}. Decide or withdraw some: ${step}`));
}

function heaviestUsers(queue: readonly Proposal[]) {
  return [...Map.groupBy(queue, ({ requester }) => requester.user)]
    .toSorted(([, a], [, b]) => b.length - a.length)
    .slice(0, NAMED_USERS_MAX)
    .map(([user, own]) => say`${named(user)} (${own.length})`);
}
