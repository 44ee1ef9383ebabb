import { createHmac, hkdfSync, timingSafeEqual } from 'node:crypto';
import type { BallotPayload } from '../modules/proposals/types.ts';
import type { Hash, KeyId } from '../types/brand.ts';
import type { Connection } from './connection.ts';

/** What the page gives to a browser and gets back later, so that it needs no state. */
interface Sealed {
  readonly cookie: { readonly member: string; readonly passkey: KeyId };
  readonly login: { readonly nonce: string };
  /** The review on a member's screen, with the terms that each possible choice signs. */
  readonly shown: {
    readonly member: string;
    readonly proposal: number;
    readonly version: string;
    readonly terms: { readonly approve?: Hash; readonly reject?: Hash };
  };
  readonly ballot: { readonly payload: BallotPayload; readonly version: string };
}

const SESSION_MS = 12 * 3_600_000;
const TICKET_MS = 5 * 60_000;
export const LIFE_MS = { cookie: SESSION_MS, shown: SESSION_MS, login: TICKET_MS, ballot: TICKET_MS } as const;

/** Signs values with a secret that is derived from the page's key. A browser can read them, but cannot change them or use one as another kind. */
export class Seals {
  readonly #secret: Buffer;

  constructor({ seed, chain }: Pick<Connection, 'seed' | 'chain'>) {
    this.#secret = Buffer.from(hkdfSync('sha256', seed, chain, 'kubectl-chain/page-seal/v1', 32));
  }

  seal<K extends keyof Sealed>(kind: K, value: Sealed[K], nowMs = Date.now()): string {
    const text = Buffer.from(JSON.stringify([nowMs + LIFE_MS[kind], value])).toString('base64url');
    return this.#signed(kind, text);
  }

  /** Undefined if it has expired, or if the page did not seal exactly this text as this kind. */
  open<K extends keyof Sealed>(kind: K, sealed: string, nowMs = Date.now()): Sealed[K] | undefined {
    const [text = ''] = sealed.split('.', 1);
    const [given, expected] = [Buffer.from(sealed), Buffer.from(this.#signed(kind, text))];
    if (given.length !== expected.length || !timingSafeEqual(given, expected)) return undefined;
    const [untilMs, value] = JSON.parse(Buffer.from(text, 'base64url').toString()) as [number, Sealed[K]];
    return nowMs < untilMs ? value : undefined;
  }

  #signed(kind: string, text: string): string {
    return `${text}.${createHmac('sha256', this.#secret).update(`${kind}.${text}`).digest('base64url')}`;
  }
}
