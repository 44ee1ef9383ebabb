import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { decodePrivateKeyPem, keyIdOf, nativeBackend } from '../../../src/crypto/index.ts';
import { ChainError, isChainError } from '../../../src/errors/chain-error.ts';
import { firstLineOf } from '../../../src/files/text.ts';
import type { Signer } from '../../../src/ports/crypto.ts';
import type { PublicKeyHex } from '../../../src/types/brand.ts';
import { agentKeys, agentSign, readPublicKey, type AgentKey } from './ssh-agent.ts';
import type { KeyOptions } from '../output/options.ts';
import { readText } from '../terminal/files.ts';
import { keysFolder } from '../terminal/home.ts';
import type { Terminal } from '../terminal/terminal.ts';

/** A private key on this machine. Signing is asynchronous, because an agent answers later. */
export interface SigningKey {
  readonly publicKey: PublicKeyHex;
  /** The source of the key, in readable form. */
  readonly origin: string;
  readonly sign: (message: Uint8Array) => Promise<Uint8Array>;
}

const agentPrefix = 'ssh-agent';
const signatureBytes = 64;

/**
 * The key from --key, KUBECTL_CHAIN_KEY or defaultKey: a file, the `.pub` file of a key in ssh-agent, the name of either in the keys folder, or `ssh-agent`, `ssh-agent:COMMENT`, `ssh-agent:KEY`.
 * Throws CLI_NO_KEY, CLI_KEY_UNKNOWN, CLI_PASSPHRASE, CLI_AGENT and PEM errors.
 */
export async function signingKey(
  terminal: Terminal,
  home: string,
  defaultKey: string,
  options: KeyOptions,
): Promise<SigningKey> {
  const named = options.key ?? terminal.env['KUBECTL_CHAIN_KEY'] ?? defaultKey;
  if (named === '') throw new ChainError('CLI_NO_KEY', {});
  if (named === agentPrefix || named.startsWith(`${agentPrefix}:`)) {
    return agentKey(terminal.env['SSH_AUTH_SOCK'], named.slice(agentPrefix.length + 1));
  }
  const file = [named, ...['pem', 'pub'].map((ending) => join(keysFolder(home), `${named}.${ending}`))].find(
    (path) => statSync(path, { throwIfNoEntry: false })?.isFile() === true,
  );
  if (file === undefined) throw new ChainError('CLI_KEY_UNKNOWN', { key: named });
  if (file.endsWith('.pub')) return keyOfPublicFile(terminal, file);
  const signer = await fileSigner(terminal, file, options);
  return { publicKey: signer.publicKey, origin: file, sign: async (message) => signer.sign(message) };
}

/** True if a key is configured. Commands that need a key only to show more content work without one. */
export function hasKey(terminal: Terminal, defaultKey: string, options: KeyOptions): boolean {
  return (options.key ?? terminal.env['KUBECTL_CHAIN_KEY'] ?? defaultKey) !== '';
}

async function fileSigner(terminal: Terminal, file: string, options: KeyOptions): Promise<Signer> {
  const mode = statSync(file).mode & 0o777;
  if ((mode & 0o077) !== 0) throw new ChainError('CLI_KEY_PERMISSION', { file, mode: mode.toString(8) });
  const pem = readText(file);
  if (pem.includes('BEGIN OPENSSH PRIVATE KEY'))
    throw new ChainError('CLI_SSH_KEY', {
      file,
      reason: 'a key of OpenSSH signs through ssh-agent',
      remedy: 'Add it with ssh-add, and use its .pub file.',
    });
  const passphraseFile = options.passphraseFile ?? terminal.env['KUBECTL_CHAIN_PASSPHRASE_FILE'];
  if (passphraseFile !== undefined && passphraseFile !== '') return decodePrivateKeyPem(pem, firstLine(passphraseFile));
  try {
    return decodePrivateKeyPem(pem, null);
  } catch (error) {
    if (!isChainError(error, 'CRYPTO_PASSPHRASE_MISSING')) throw error;
    if (!terminal.isInteractive) throw new ChainError('CLI_PASSPHRASE', { file }, { cause: error });
    return decodePrivateKeyPem(pem, await terminal.ask(`Passphrase of ${file}: `, true));
  }
}

export function firstLine(file: string): string {
  return firstLineOf(readText(file));
}

async function agentKey(socket: string | undefined, wanted: string): Promise<SigningKey> {
  const keys = await agentKeys(socket);
  const fits = keys.filter(
    (key) => wanted === '' || key.comment === wanted || key.publicKey === wanted || keyIdOf(key.publicKey) === wanted,
  );
  const [key] = fits;
  if (key === undefined || fits.length > 1)
    throw new ChainError('CLI_AGENT', {
      reason: `${fits.length} of the ${keys.length} Ed25519 keys match, not exactly one`,
    });
  return heldBy(socket, key);
}

/** The key of ssh-agent that a `.pub` file names. Throws CLI_SSH_KEY, CLI_AGENT. */
export async function keyOfPublicFile(terminal: Terminal, file: string): Promise<SigningKey> {
  const socket = terminal.env['SSH_AUTH_SOCK'];
  const { publicKey } = readPublicKey(file);
  const key = (await agentKeys(socket)).find((held) => held.publicKey === publicKey);
  if (key === undefined)
    throw new ChainError('CLI_AGENT', {
      reason: `it does not have the key of ${file}`,
      remedy:
        'Add the key with ssh-add, or unlock the token or password manager that has it. `ssh-add -L` lists the keys.',
    });
  return heldBy(socket, key);
}

function heldBy(socket: string | undefined, key: AgentKey): SigningKey {
  return {
    publicKey: key.publicKey,
    origin: `${agentPrefix}:${key.comment}`,
    sign: (message) => checkedSign(socket, key, message),
  };
}

/** An agent is another program, so its signatures are verified before they are sent. */
async function checkedSign(socket: string | undefined, key: AgentKey, message: Uint8Array): Promise<Uint8Array> {
  const signature = await agentSign(socket, key, message);
  if (!nativeBackend.verifyEd25519(key.publicKey, message, signature))
    throw new ChainError('CLI_AGENT', { reason: 'invalid signature' });
  return signature;
}

/**
 * Runs `build` with a signer. The formats sign synchronously, but an agent does not: a first run collects the data to sign, and
 * the second one gets the signatures. `build` must not depend on anything else that changes.
 */
export async function signedWith<T>(key: SigningKey, build: (signer: Signer) => T): Promise<T> {
  const messages: Uint8Array[] = [];
  build({
    publicKey: key.publicKey,
    sign: (message) => {
      messages.push(message);
      return new Uint8Array(signatureBytes);
    },
  });
  const signatures: Uint8Array[] = [];
  for (const message of messages) signatures.push(await key.sign(message));
  return build({
    publicKey: key.publicKey,
    sign: (message) => {
      const at = messages.findIndex((other) => Buffer.compare(other, message) === 0);
      const signature = signatures[at];
      if (signature === undefined) throw new Error('the data to sign changed between two runs');
      return signature;
    },
  });
}

/** Names of the keys in the keys folder, generated or imported. */
export function keyNames(home: string): readonly string[] {
  try {
    return readdirSync(keysFolder(home))
      .flatMap((file) => (/\.(pem|pub)$/.test(file) ? [file.slice(0, -4)] : []))
      .sort();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
}
