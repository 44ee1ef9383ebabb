import { setTimeout as sleep } from 'node:timers/promises';
import { proposalIn } from '../harness/committee.ts';
import { world } from './shared-playground.ts';

export type Request = readonly [method: string, path: string, body?: object | undefined];

const refusals = new Set<number>();

/** `votes`, `free`, `forbidden` by RBAC, or the text of any other answer. */
export async function outcomeOf([method, path, body]: Request, user = 'alice'): Promise<string> {
  const contentType = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
  const options = { method, ...(body && { body, contentType }) };
  const { status, text, headers } = await world.playground.cluster.request(path, options, user);
  // Every client repeats a request after back-pressure.
  if (status === 429) return sleep(1_000).then(() => outcomeOf([method, path, body], user));
  if (headers.warning?.includes('needs 2 approvals')) return 'votes';
  if (status < 300) return 'free';
  if (status !== 403 || !text.includes('proposal/')) return text.includes('is forbidden: User') ? 'forbidden' : text;
  refusals.add(proposalIn(text));
  return 'votes';
}

/** Ends the proposals that `outcomeOf` has opened, because the chain limits their number. */
export async function rejectRefusals(): Promise<void> {
  const { committee } = world;
  const ending = [...refusals].map(async (id) => {
    const proposal = await committee.until(
      id,
      ({ state, deadlineVotingMs }) => state !== 'OPEN' || deadlineVotingMs !== null,
    );
    for (const person of ['bob', 'carol', 'dave'])
      if ((await committee.proposal(id)).state === 'OPEN') await committee.vote(person, proposal, 'reject');
  });
  refusals.clear();
  await Promise.all(ending);
}
