import { randomUUID } from 'node:crypto';
import type { FastifyInstance, FastifyReply } from 'fastify';
import { passkeyCode, readLink } from '../client/passkey-link.ts';
import { fromBase64, toBase64 } from '../codec/index.ts';
import { algorithmOf } from '../codec/sshsig.ts';
import { nativeBackend } from '../crypto/index.ts';
import { ChainError } from '../errors/chain-error.ts';
import { enrolmentBytes, linkBytes } from '../ledger/passkey-link.ts';
import { verifierOf } from '../ledger/signature.ts';
import { invitationChange, invitationObstacle } from '../modules/committee/passkeys/invitations.ts';
import { usedLinkKey } from '../modules/committee/state-keys.ts';
import { configProposal } from '../modules/proposals/config-proposal.ts';
import { readDocument } from '../review/chain/state-documents.ts';
import type { PasskeyLink } from '../types/passkey.ts';
import type { Registration } from './chain.ts';
import type { Parts } from './parts.ts';
import { BODIES, challengeOf, newPasskey, parsed, signatureOf } from './requests.ts';
import { newUserHandle } from './user-handle.ts';

const TRANSACTION_LIFE_MS = 10 * 60_000;

const refuse = (problem: string): ChainError => new ChainError('PAGE_LINK', { problem });

/** Offers a passkey to its member's terminal, or proposes a newcomer. The chain checks the link and the trial signature again. */
export function enrolmentRoutes(app: FastifyInstance, { chain, sessions, limits, show }: Parts): void {
  const { reader, connection } = chain;

  /** Asks no node. An unknown signer gets the same work and the same answer as a wrong signature, so that nobody can try out names. */
  function signedLink(text: string): PasskeyLink {
    const link = readLink(text);
    if (link === undefined) throw refuse('is incomplete, so check that you have copied all of it');
    const signer = chain.known().org.members.find(({ name, frozen }) => name === link.by && frozen !== true);
    const signature = fromBase64(link.signature);
    const verify = verifierOf(nativeBackend, algorithmOf(signature));
    const message = linkBytes(connection.chain, connection.org, link);
    if (!verify(signer?.key ?? chain.signer.publicKey, message, signature) || signer === undefined)
      throw refuse('is not signed by a current member');
    if (reader.requestTimeMs() > link.notAfterMs) throw refuse('has expired');
    return link;
  }

  /** It runs before the browser creates a passkey too, which would otherwise stay on the device without any use. */
  async function checkUnused(link: PasskeyLink, reply: FastifyReply): Promise<Registration> {
    limits.admit(`link ${link.by} ${link.member}`, reply);
    const page = await chain.current();
    if ((await readDocument(reader, usedLinkKey(connection.org, link))) !== undefined)
      throw refuse('has already been used');
    const obstacle = link.by === link.member ? undefined : invitationObstacle(page.org, link.member);
    if (obstacle !== undefined) throw refuse(`cannot be used, because ${obstacle}`);
    return page;
  }

  app.get('/enrol', { config: { isScreen: true } }, async (_request, reply) => show(reply, { kind: 'opening-link' }));

  app.post('/enrol/open', { config: { isScreen: true } }, async (request, reply) => {
    const link = signedLink(parsed(BODIES.link, request.body).link);
    await checkUnused(link, reply);
    const { member, by, teams } = link;
    return show(reply, { kind: 'enrol', org: connection.org, member, by, teams, userHandle: newUserHandle(member) });
  });

  app.post('/enrol/challenge', async (request) => {
    const body = parsed(BODIES.trial, request.body);
    const { member } = signedLink(body.link);
    const key = newPasskey(body.publicKey, chain.url);
    return { challenge: challengeOf(enrolmentBytes(connection.chain, connection.org, member, key)) };
  });

  app.post('/enrol', async (request, reply) => {
    const body = parsed(BODIES.enrol, request.body);
    const link = signedLink(body.link);
    const { member, by } = link;
    const { org, name, url } = await checkUnused(link, reply);
    const key = newPasskey(body.publicKey, url);
    const trial = signatureOf(body.assertion, key, enrolmentBytes(connection.chain, org.name, member, key), url);
    if (trial === undefined) throw new ChainError('PAGE_SIGNATURE', {});
    const enrolment = { link, proof: toBase64(trial) };
    const notAfterMs = reader.requestTimeMs() + TRANSACTION_LIFE_MS;
    const head = { v: 1, alg: 'ed25519', chain: connection.chain, notAfterMs, org: org.name, member: name } as const;
    const enrolled = { kind: 'enrolled', member, code: passkeyCode(key) } as const;
    if (by === member) {
      await chain.submit({ ...head, kind: 'passkey-offer', key, ...enrolment });
      // The cookie names this passkey, so it works only once the terminal has confirmed that.
      sessions.begin(reply, member, key);
      return show(reply, enrolled);
    }
    const change = invitationChange(nativeBackend.sha256, org, enrolment, key);
    const result = await chain.submit({ ...head, ...configProposal([change], randomUUID()) });
    return show(reply, { ...enrolled, invitation: { id: result.proposal ?? 0, by } });
  });
}
