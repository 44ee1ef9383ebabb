import { newUserHandle } from '../../../src/page/user-handle.ts';
import type { Passkey } from '../../unit/crypto/passkey-signer.ts';

export interface Answer {
  readonly status: number;
  readonly headers: Headers;
  readonly text: string;
  /** Empty if the answer is a screen. */
  readonly json: Readonly<Record<string, string>>;
  readonly code: string | undefined;
  /** The kind of screen, if it is one. */
  readonly screen: string | undefined;
}

/** What precedes the point in the SubjectPublicKeyInfo of a key on P-256. */
const SPKI_START = Buffer.from('3059301306072a8648ce3d020106082a8648ce3d030107034200', 'hex');

const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64url');

export const dataIn = ({ text }: Pick<Answer, 'text'>, name: string): string | undefined =>
  new RegExp(`data-${name}="([^"]*)"`).exec(text)?.[1];

/** Sends what the page's script sends, through an imagined Ingress: `origin` is the public address, and `address` the pod's. */
export class Browser {
  cookie = '';
  readonly name: string;
  readonly passkey: Passkey;
  readonly #address: string;
  readonly #origin: string;

  constructor(address: string, origin: string, name: string, passkey: Passkey) {
    this.#address = address;
    this.#origin = origin;
    this.name = name;
    this.passkey = passkey;
  }

  get = (path: string): Promise<Answer> => this.send(path, {});

  post = (path: string, body: unknown, origin = this.#origin): Promise<Answer> =>
    this.send(path, { method: 'POST', body: JSON.stringify(body) }, { origin, 'content-type': 'application/json' });

  async send(path: string, init: RequestInit, more: Readonly<Record<string, string>> = {}): Promise<Answer> {
    const response = await fetch(this.#address + path, { ...init, headers: { cookie: this.cookie, ...more } });
    const { status, headers } = response;
    const text = await response.text();
    this.cookie = headers.get('set-cookie')?.split(';')[0] ?? this.cookie;
    const json = (headers.get('content-type')?.includes('json') ? JSON.parse(text) : {}) as Answer['json'];
    return { status, headers, text, json, code: json['code'], screen: dataIn({ text }, 'kind') };
  }

  /** The body that answers a challenge. */
  touch({ json: { ticket, challenge = '' } }: Pick<Answer, 'json'>, passkey = this.passkey) {
    const { authenticatorData, clientData, signature } = passkey.answer(Buffer.from(challenge, 'base64url'));
    const userHandle = Buffer.from(newUserHandle(this.name), 'base64url');
    const parts = Object.entries({ authenticatorData, clientData, signature, userHandle });
    return { ticket, assertion: Object.fromEntries(parts.map(([part, bytes]) => [part, textOf(bytes)])) };
  }

  async login(): Promise<Answer> {
    return this.post('/login', this.touch(await this.post('/login/challenge', {})));
  }

  async enrol(link: string): Promise<Answer> {
    const terms = { link, publicKey: textOf(Buffer.concat([SPKI_START, this.passkey.point])) };
    const challenge = await this.post('/enrol/challenge', terms);
    return challenge.status === 200 ? this.post('/enrol', { ...terms, ...this.touch(challenge) }) : challenge;
  }

  /** For the review that is current now, unless another one is given. */
  async challenge(id: number, choice = 'approve', reason = '', review?: Answer): Promise<Answer> {
    const shown = dataIn(review ?? (await this.get(`/proposals/${id}`)), 'shown') ?? '';
    return this.post(`/proposals/${id}/challenge`, { shown, choice, reason });
  }

  async vote(id: number, choice = 'approve', reason = ''): Promise<Answer> {
    const challenge = await this.challenge(id, choice, reason);
    return challenge.status === 200 ? this.post(`/proposals/${id}/ballot`, this.touch(challenge)) : challenge;
  }
}
