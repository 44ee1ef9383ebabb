/** A vote counts organisations, and trusts that different people stand behind them. This finds signs that they do not. */
import { keyIdOf } from '../../crypto/index.ts';
import { quorumOf } from '../../math/quorum.ts';
import type { Organisation, UserBinding } from '../../types/chain.ts';
import { when } from '../configuration/change-review.ts';
import type { Sources } from '../sources.ts';

type Voting = Pick<Organisation, 'members' | 'votesRequired' | 'committee'> & { readonly name: string };

export const SHARED_KEYS_UNSEEN =
  'whether one person holds keys of several organisations on another machine, or under other names';

/** Empty for one company. `about`: only signs that concern one of these organisations. */
export async function sharedVoterWarnings(
  ownKeyIds: Sources['ownKeyIds'],
  orgs: readonly Voting[],
  bindings: readonly Pick<UserBinding, 'user' | 'org' | 'member'>[] = [],
  about: readonly string[] = orgs.map(({ name }) => name),
): Promise<readonly string[]> {
  const voting = orgs
    .map((org) => ({ ...org, members: org.members.filter(({ roles, frozen }) => roles.includes('member') && !frozen) }))
    .filter(({ members }) => members.length > 0);
  if (voting.length < 2) return [];
  const ownKeys = (await ownKeyIds?.()) ?? new Set();
  const held = voting
    .map((org) => ({ ...org, members: org.members.filter(({ key }) => ownKeys.has(keyIdOf(key))) }))
    .filter(({ members }) => members.length > 0);
  const votes = held.filter(
    ({ members, committee, votesRequired }) =>
      members.filter(({ name }) => committee?.includes(name) ?? true).length >= votesRequired,
  ).length;
  const needed = quorumOf(voting.length);
  const effect =
    votes >= needed
      ? `With these keys, one person casts ${votes} of ${voting.length} votes, and can change or remove every policy alone`
      : 'Their votes are not independent';
  const isVoter = ({ org, member }: (typeof bindings)[number]): boolean =>
    voting.some(({ name, members }) => name === org && members.some((one) => one.name === member));
  const names = voting.flatMap(({ name: org, members }) => members.map(({ name }) => ({ who: name, org })));
  const users = bindings.filter(isVoter).map(({ user, org }) => ({ who: user, org: org as string }));
  const isToldAlready = ([, of]: Shared): boolean =>
    held.length > 1 && of.every((org) => held.some(({ name }) => name === org));
  const concerns = (of: readonly string[]): boolean => of.length > 1 && of.some((org) => about.includes(org));
  const namesakes = inSeveral(names).filter((one) => concerns(one[1]) && !isToldAlready(one));
  return [
    ...when(
      concerns(held.map(({ name }) => name)),
      `your key folder or ssh-agent has keys that vote for ${held.length} organisations: ${held.map(({ name }) => name).join(', ')}. ${effect}. If you only want more nodes, stay one company, and run kubectl chain node scale 4`,
    ),
    ...inSeveral(users).map(
      ([user, of]) =>
        `the Kubernetes user ${user} belongs to voters of ${of.join(', ')}, so their votes are not independent`,
    ),
    ...namesakes.map(
      ([name, of]) =>
        `a member named ${name} votes for each of ${of.join(', ')}. If that is one person, their votes are not independent`,
    ),
  ];
}

type Shared = readonly [who: string, orgs: readonly string[]];

function inSeveral(all: readonly { readonly who: string; readonly org: string }[]): readonly Shared[] {
  return [...Map.groupBy(all, ({ who }) => who)]
    .map(([who, found]): Shared => [who, [...new Set(found.map(({ org }) => org))]])
    .filter(([, orgs]) => orgs.length > 1);
}
