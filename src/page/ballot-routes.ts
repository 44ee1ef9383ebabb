import type { FastifyInstance } from 'fastify';
import { preAuthEncoding } from '../codec/index.ts';
import { ChainError } from '../errors/chain-error.ts';
import { nextSequence } from '../governance/members/passkeys.ts';
import { payloadBytesOf, payloadTypeOf } from '../ledger/transaction.ts';
import type { BallotPayload } from '../modules/proposals/types.ts';
import { loadProposal } from '../review/proposal/proposal.ts';
import { REASON_MAX } from '../schema/limits.ts';
import type { Parts } from './parts.ts';
import { BODIES, challengeOf, parsed, proposalIn, signatureOf } from './requests.ts';
import { LIFE_MS } from './seals.ts';
import { versionOf } from './voting.ts';

/** A ballot outlives its ticket by this time, in which it must reach a block. */
const BALLOT_GRACE_MS = 5 * 60_000;

const messageOf = (payload: BallotPayload): Uint8Array =>
  preAuthEncoding(payloadTypeOf('ballot'), payloadBytesOf(payload));

/** A ballot takes two requests: the page states its bytes, and the passkey signs them. Neither builds a review, so the script can ask ahead of the touch. */
export function ballotRoutes(app: FastifyInstance, { chain, seals, sessions }: Parts): void {
  const { reader, connection } = chain;

  /**
   * Returns the sequence number of the ballot. An approval is stale after any change, such as an objection. A rejection is stale only if the terms
   * differ, because an author could otherwise prevent it with a stream of comments.
   */
  async function sequenceIfCurrent(ballot: Omit<BallotPayload, 'sequence'>, version: string): Promise<number> {
    const { proposal } = await loadProposal(reader, ballot.proposal, false);
    if (proposal.termsHash !== ballot.termsHash || (ballot.choice === 'approve' && versionOf(proposal) !== version))
      throw new ChainError('PAGE_STALE', {});
    return nextSequence(proposal, ballot);
  }

  app.post('/proposals/:id/challenge', async (request, reply) => {
    const { member } = await sessions.visitor(request, reply);
    const id = proposalIn(request.params);
    const { choice, ...body } = parsed(BODIES.challenge, request.body);
    const reason = body.reason.trim().toWellFormed();
    if (reason.length > REASON_MAX || (choice === 'reject' && reason === ''))
      throw new ChainError('PAGE_REASON', { max: REASON_MAX });
    const shown = seals.open('shown', body.shown);
    const termsHash = shown?.member === member && shown.proposal === id ? shown.terms[choice] : undefined;
    if (shown === undefined || termsHash === undefined) throw new ChainError('PAGE_STALE', {});
    const notAfterMs = reader.requestTimeMs() + LIFE_MS.ballot + BALLOT_GRACE_MS;
    const head = { v: 1, alg: 'passkey', kind: 'ballot', chain: connection.chain, notAfterMs } as const;
    const ballot = { ...head, org: connection.org, member, proposal: id, choice, reason, termsHash };
    const payload = { ...ballot, sequence: await sequenceIfCurrent(ballot, shown.version) };
    const ticket = seals.seal('ballot', { payload, version: shown.version });
    return { ticket, challenge: challengeOf(messageOf(payload)) };
  });

  app.post('/proposals/:id/ballot', async (request, reply) => {
    const { member, passkey, page } = await sessions.visitor(request, reply);
    const { ticket, assertion } = parsed(BODIES.ballot, request.body);
    const { payload, version = '' } = seals.open('ballot', ticket) ?? {};
    if (payload?.member !== member || payload.proposal !== proposalIn(request.params))
      throw new ChainError('PAGE_TICKET', {});
    const signature = signatureOf(assertion, passkey, messageOf(payload), page.url);
    if (signature === undefined) throw new ChainError('PAGE_SIGNATURE', {});
    if ((await sequenceIfCurrent(payload, version)) !== payload.sequence) throw new ChainError('PAGE_STALE', {});
    await chain.submit(payload, { publicKey: passkey, sign: () => signature });
    return {};
  });
}
