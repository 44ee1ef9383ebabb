import type { FastifyInstance } from 'fastify';
import { configNaming, configSentence } from '../client/config-title.ts';
import { nameAmong } from '../client/sentences/naming.ts';
import { hasOnlyPasskey, passkeyCap, passkeyRefusal } from '../governance/members/passkeys.ts';
import { peopleFirst } from '../governance/progress/attention.ts';
import { outcomeText } from '../review/proposal/outcome.ts';
import { describeProposal } from '../review/proposal/proposal-json.ts';
import { awaitsVoteOf, loadProposal } from '../review/proposal/proposal.ts';
import { say } from '../text/sentence.ts';
import type { PageChain } from './chain.ts';
import type { Parts } from './parts.ts';
import { proposalIn } from './requests.ts';
import type { Visitor } from './sessions.ts';
import type { Waiting } from './views/screen.ts';
import { versionOf, voteOf } from './voting.ts';

/** What a member reads. Each route checks the login first, so that its answer reveals nothing to others. */
export function proposalRoutes(app: FastifyInstance, { chain, sessions, reviews, show }: Parts): void {
  const { reader } = chain;

  app.get('/', { config: { isScreen: true } }, async (request, reply) => {
    const visitor = await sessions.visitor(request, reply);
    const waiting = await waitingFor(chain, visitor);
    return show(reply, { kind: 'waiting', waiting, version: versionOf(waiting) });
  });

  app.get('/version', async (request, reply) => ({
    version: versionOf(await waitingFor(chain, await sessions.visitor(request, reply))),
  }));

  app.get('/proposals/:id', { config: { isScreen: true } }, async (request, reply) => {
    const visitor = await sessions.visitor(request, reply);
    const { member, page } = visitor;
    const id = proposalIn(request.params);
    const query = request.query as Readonly<Record<string, unknown>>;
    const loaded = await loadProposal(reader, id, false);
    const choice = voteOf(loaded.proposal, { org: page.org.name, member })?.choice;
    if ('voted' in query && (choice === 'approve' || choice === 'reject')) {
      const proposal = describeProposal(loaded);
      const { progress, release } = proposal;
      const waiting = await waitingFor(chain, visitor);
      const nextInRelease = waiting.find((one) => release.includes(one.id))?.id;
      return show(reply, {
        kind: 'result',
        id,
        choice,
        outcome: outcomeText(proposal),
        progress,
        waiting,
        nextInRelease,
      });
    }
    const { name, url } = page;
    const job = { id, isFull: 'full' in query, member, page: { name, url }, seen: chain.lastSeen.get() };
    return show(reply, await reviews.html(job));
  });

  app.get('/proposals/:id/version', async (request, reply) => {
    await sessions.visitor(request, reply);
    return { version: versionOf((await loadProposal(reader, proposalIn(request.params), false)).proposal) };
  });
}

/** Those of people first, and the oldest first. It reads no contents. */
async function waitingFor(chain: PageChain, { member, page }: Visitor): Promise<readonly Waiting[]> {
  const person = { org: page.org.name, member };
  const live = await chain.liveProposals();
  const hasTerminal = page.org.members.some((one) => one.name === member && !hasOnlyPasskey(one));
  return live
    .filter(({ proposal }) => awaitsVoteOf(proposal, person) && (hasTerminal || passkeyCap(proposal) > 0))
    .toSorted(peopleFirst)
    .map((loaded) => {
      const { id, title, config, changeCount, electors, author, reason, progress } = describeProposal(loaded);
      const first = config[0] === undefined ? title : configSentence(config[0], configNaming(electors, config));
      const more = Math.max(changeCount, config.length) - 1;
      return {
        id,
        title: more > 0 ? say`${first} and ${more} more` : first,
        author: nameAmong(electors, author),
        reason,
        progress,
        needsTerminal: passkeyRefusal(loaded.proposal, person, 'approve') !== undefined,
      };
    });
}
