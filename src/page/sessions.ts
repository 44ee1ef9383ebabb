import type { FastifyReply, FastifyRequest } from 'fastify';
import { keyIdOf } from '../crypto/index.ts';
import { ChainError } from '../errors/chain-error.ts';
import { passkeyOfMember } from '../governance/members/passkeys.ts';
import type { PublicKeyHex } from '../types/brand.ts';
import type { Organisation } from '../types/chain.ts';
import type { PageChain, Registration } from './chain.ts';
import type { Limits } from './limits.ts';
import { LIFE_MS, type Seals } from './seals.ts';

interface Holder {
  readonly member: string;
  readonly passkey: PublicKeyHex;
}

/** A member who is logged in, as the chain has them now. */
export interface Visitor extends Holder {
  readonly page: Registration;
}

/** Undefined unless this is the name of a member whose passkey counts. */
export function holderOf(org: Organisation, name: string): Holder | undefined {
  const member = org.members.find((one) => one.name === name);
  const passkey = member && passkeyOfMember(org, member);
  return passkey && { member: name, passkey };
}

/** The cookie. It names a member and their passkey, and lets its bearer read, but never vote. */
export class Sessions {
  readonly #chain: PageChain;
  readonly #seals: Seals;
  readonly #limits: Limits;
  readonly #names = new WeakMap<FastifyRequest, string>();

  constructor(chain: PageChain, seals: Seals, limits: Limits) {
    this.#chain = chain;
    this.#seals = seals;
    this.#limits = limits;
  }

  begin(reply: FastifyReply, member: string, passkey: PublicKeyHex): void {
    this.#set(reply, this.#seals.seal('cookie', { member, passkey: keyIdOf(passkey) }), LIFE_MS.cookie / 1_000);
  }

  end(reply: FastifyReply): void {
    this.#set(reply, '', 0);
  }

  /** Checks the member and their passkey on the chain. Throws PAGE_LOGIN_NEEDED, PAGE_BUSY, and the errors of `PageChain.current`. */
  async visitor(request: FastifyRequest, reply: FastifyReply): Promise<Visitor> {
    const start = `${this.#cookie().name}=`;
    const text = request.headers.cookie?.split(/; */).find((pair) => pair.startsWith(start));
    const cookie = this.#seals.open('cookie', text?.slice(start.length) ?? '');
    const visitorOf = (page: Registration): Visitor => {
      const holder = cookie && holderOf(page.org, cookie.member);
      if (holder && keyIdOf(holder.passkey) === cookie?.passkey) return { ...holder, page };
      throw new ChainError('PAGE_LOGIN_NEEDED', {});
    };
    // A leaver's cookie must neither reach a node, nor use up the limit of a member with the same name.
    const name = visitorOf(this.#chain.known()).member;
    this.#limits.admit(`member ${name}`, reply);
    const visitor = visitorOf(await this.#chain.current());
    this.#names.set(request, name);
    return visitor;
  }

  /** The member whom `visitor` has found for this request. */
  nameOf(request: FastifyRequest): string | undefined {
    return this.#names.get(request);
  }

  #set(reply: FastifyReply, value: string, seconds: number): void {
    const { name, secure } = this.#cookie();
    // With SameSite=Strict, a link from a chat would arrive without the cookie. No GET changes anything, and each POST has its origin checked.
    void reply.header('set-cookie', `${name}=${value}; Max-Age=${seconds}; Path=/; HttpOnly; SameSite=Lax${secure}`);
  }

  /** The chain allows plain HTTP only for localhost, where some browsers drop a secure cookie. */
  #cookie(): { readonly name: string; readonly secure: string } {
    const isLocal = this.#chain.url.startsWith('http:');
    return isLocal ? { name: 'session', secure: '' } : { name: '__Host-session', secure: '; Secure' };
  }
}
