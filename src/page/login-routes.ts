import { generateKeyPairSync, randomUUID } from 'node:crypto';
import type { FastifyInstance } from 'fastify';
import { canonicalJson, preAuthEncoding } from '../codec/index.ts';
import { ChainError } from '../errors/chain-error.ts';
import type { Parts } from './parts.ts';
import { BODIES, challengeOf, newPasskey, parsed, signatureOf } from './requests.ts';
import { LIFE_MS } from './seals.ts';
import { holderOf } from './sessions.ts';
import { nameBehind } from './user-handle.ts';

/** No transaction has this type, so the signature of a login is never a ballot. */
const messageOf = (ticket: string): Uint8Array =>
  preAuthEncoding('application/vnd.kubectl-chain.page-login.v1+json', canonicalJson({ ticket }));

/** A login costs one signature check, and asks no node. The passkey itself says whose it is, so nobody types a name. */
export function loginRoutes(app: FastifyInstance, { chain, seals, sessions, limits }: Parts): void {
  const used = new Set<string>();
  const decoy = generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey.export({ format: 'der', type: 'spki' });
  const decoys = new Map<string, ReturnType<typeof newPasskey>>();

  app.post('/login/challenge', async () => {
    const ticket = seals.seal('login', { nonce: randomUUID() });
    return { ticket, challenge: challengeOf(messageOf(ticket)) };
  });

  app.post('/login', async (request, reply) => {
    const { ticket, assertion } = parsed(BODIES.login, request.body);
    if (seals.open('login', ticket) === undefined || used.has(ticket)) throw new ChainError('PAGE_TICKET', {});
    const { org, url } = chain.known();
    const holder = holderOf(org, nameBehind(assertion.userHandle, org) ?? '');
    // An unknown name gets the same work and the same answer as a wrong signature, so that nobody can try out names.
    const passkey = holder?.passkey ?? decoys.getOrInsertComputed(url, () => newPasskey(decoy, url));
    if (signatureOf(assertion, passkey, messageOf(ticket), url) === undefined || holder === undefined)
      throw new ChainError('PAGE_LOGIN_REFUSED', {});
    limits.admit(`login ${holder.member}`, reply);
    used.add(ticket);
    setTimeout(() => used.delete(ticket), LIFE_MS.login).unref();
    sessions.begin(reply, holder.member, passkey);
    return {};
  });

  app.post('/logout', async (_request, reply) => {
    sessions.end(reply);
    return {};
  });
}
