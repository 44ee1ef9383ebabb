/**
 * The plugin's credential for nodes that it does not reach by port-forward. The member's key signs a read pass only when a node asks for one, and the
 * pass is kept in the home directory. So reading needs a passphrase or a touch once a week, and not for each command.
 */
import { readFileSync } from 'node:fs';
import * as z from 'zod';
import { isCurrent, passSchema, signPass, tokensOf, type ReadPass } from '../../../../src/client/read-pass.ts';
import type { Credential } from '../../../../src/client/transport.ts';
import { toHex } from '../../../../src/codec/index.ts';
import { generateSeed, nativeBackend } from '../../../../src/crypto/index.ts';
import { ChainError, isChainError } from '../../../../src/errors/chain-error.ts';
import type { Hash } from '../../../../src/types/brand.ts';
import { hasKey, keyFileOf, signedWith, signingKey, type SigningKey } from './signing-key.ts';
import type { KeyOptions } from '../output/options.ts';
import { homeFolder, readHomeConfig, readIfExists, readPassFile, writePrivately } from '../terminal/home.ts';
import type { Terminal } from '../terminal/terminal.ts';

/** A user who declined is not asked again for each request, but a command that runs for days must recover. */
const RETRY_AFTER_MS = 60_000;

/** `source` is the hash of the key's file, which shows without a passphrase whether the key has changed. */
const storedSchema = passSchema.extend({ source: z.string().optional() });
type Stored = z.infer<typeof storedSchema>;

/** By command, then by chain, because a command may open several sessions. */
const credentials = new WeakMap<Terminal, Map<Hash, StoredPass>>();

/** Undefined if this user has neither a key nor a pass. */
export function storedPass(terminal: Terminal, chain: Hash, options: KeyOptions): Credential | undefined {
  const own = credentials.get(terminal) ?? new Map<Hash, StoredPass>();
  credentials.set(terminal, own);
  const credential = own.get(chain) ?? new StoredPass(terminal, chain, options);
  if (!credential.isAvailable) return undefined;
  own.set(chain, credential);
  return credential;
}

class StoredPass implements Credential {
  readonly #terminal: Terminal;
  readonly #chain: Hash;
  readonly #options: KeyOptions;
  readonly #home: string;
  readonly #defaultKey: string;
  #pass: Stored | undefined;
  #tokens: ((audience: Hash) => string) | undefined;
  #renewal: { readonly done: Promise<void>; untilMs: number } | undefined;

  constructor(terminal: Terminal, chain: Hash, options: KeyOptions) {
    this.#terminal = terminal;
    this.#chain = chain;
    this.#options = options;
    this.#home = homeFolder(terminal.env);
    this.#defaultKey = readHomeConfig(this.#home).defaultKey;
    this.#pass = passIn(readPassFile(this.#home, chain));
  }

  get isAvailable(): boolean {
    return this.#current !== undefined || hasKey(this.#terminal, this.#defaultKey, this.#options);
  }

  get #current(): Stored | undefined {
    return this.#pass !== undefined && isCurrent(this.#pass, this.#terminal.nowMs()) ? this.#pass : undefined;
  }

  tokenFor(audience: Hash): string | undefined {
    const pass = this.#current;
    return pass === undefined ? undefined : (this.#tokens ??= tokensOf(pass))(audience);
  }

  /** Requests that were refused together share one question to the user. */
  renew(): Promise<void> {
    if (this.#renewal !== undefined && this.#terminal.nowMs() < this.#renewal.untilMs) return this.#renewal.done;
    const done = this.#renewIfUseful().finally(() => {
      renewal.untilMs = this.#terminal.nowMs() + RETRY_AFTER_MS;
    });
    const renewal = { done, untilMs: Infinity };
    this.#renewal = renewal;
    return done;
  }

  async #renewIfUseful(): Promise<void> {
    if (!hasKey(this.#terminal, this.#defaultKey, this.#options)) return;
    try {
      const file = keyFileOf(this.#terminal, this.#home, this.#defaultKey, this.#options);
      const source = file === undefined ? undefined : toHex(nativeBackend.sha256(readFileSync(file)));
      // The node would refuse another pass of the same key too. It may only be behind, which is no reason to ask the user.
      if (source !== undefined && source === this.#current?.source) return;
      await this.#sign(source);
    } catch (cause) {
      if (!isChainError(cause)) throw cause;
      const message = `the node shows its log only to a key of the chain, but ${cause.message}`;
      throw new ChainError('CLIENT_REFUSED', { code: 'API_CREDENTIAL', message, remedy: cause.remedy }, { cause });
    }
  }

  async #sign(source: string | undefined): Promise<void> {
    const terminal = this.#terminal;
    // A completion must not ask anything.
    if (terminal.completionWords !== undefined) throw new ChainError('CLI_NO_KEY', {});
    const key = await signingKey(terminal, this.#home, this.#defaultKey, this.#options);
    const pass = await passOfKey(this.#chain, key, terminal.nowMs());
    [this.#pass, this.#tokens] = [{ ...pass, source }, undefined];
    try {
      writePrivately(readPassFile(this.#home, this.#chain), JSON.stringify(this.#pass));
    } catch {
      // With a home directory that is read-only, each command signs its own pass.
    }
  }
}

export function passOfKey(chain: Hash, key: SigningKey, nowMs: number): Promise<ReadPass> {
  const seed = generateSeed();
  return signedWith(key, 'read the log for a week', (signer) => signPass(chain, signer, nowMs, seed));
}

/** A damaged file counts as none, because a new pass replaces it. */
function passIn(file: string): Stored | undefined {
  try {
    return storedSchema.parse(JSON.parse(readIfExists(file) ?? ''));
  } catch {
    return undefined;
  }
}
