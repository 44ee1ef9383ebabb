import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { openMemberDescriptor } from '../../../../src/client/descriptor.ts';
import { needsSshsig } from '../../../../src/codec/ssh-key.ts';
import { encodeSshsig, lacksUserPresence, SIGNATURE_BYTES } from '../../../../src/codec/sshsig.ts';
import { descriptorLine } from '../../../../src/config/files.ts';
import { decodePrivateKeyPem, keyIdOf, nativeBackend, sshsigDataOf } from '../../../../src/crypto/index.ts';
import { ChainError, isChainError } from '../../../../src/errors/chain-error.ts';
import { firstLineOf } from '../../../../src/files/text.ts';
import { verifierOf } from '../../../../src/ledger/signature.ts';
import type { Signer } from '../../../../src/ports/crypto.ts';
import { SSHSIG_BYTES_MAX } from '../../../../src/schema/limits.ts';
import type { PublicKeyHex } from '../../../../src/types/brand.ts';
import type { SignatureAlgorithm } from '../../../../src/types/payload-base.ts';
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
  /** The private key, or the `.pub` file that names a key in ssh-agent. */
  readonly file?: string;
  /** The preferred one first. */
  readonly algorithms: readonly [SignatureAlgorithm, 'sshsig'?];
  /** Tells the user why the agent asks again. */
  readonly onFallback?: () => void;
  /** `purpose` completes "Touch your security key to". */
  readonly sign: (message: Uint8Array, algorithm: SignatureAlgorithm, purpose: string) => Promise<Uint8Array>;
}

const agentPrefix = 'ssh-agent';

/** By command, then by the text of the key file. A command that signs both a read pass and a vote asks for the passphrase only once. */
const unlocked = new WeakMap<Terminal, Map<string, Signer>>();

/**
 * The key from --key, KUBECTL_CHAIN_KEY or defaultKey: a file, the `.pub` file of a key in ssh-agent, the name of either in the keys directory, or `ssh-agent`, `ssh-agent:COMMENT`, `ssh-agent:KEY`.
 * Throws CLI_NO_KEY, CLI_KEY_UNKNOWN, CLI_PASSPHRASE, CLI_AGENT and PEM errors.
 */
export async function signingKey(
  terminal: Terminal,
  home: string,
  defaultKey: string,
  options: KeyOptions,
): Promise<SigningKey> {
  const file = keyFileOf(terminal, home, defaultKey, options);
  if (file === undefined)
    return agentKey(terminal, keyName(terminal, defaultKey, options).slice(agentPrefix.length + 1));
  if (/\.pub(\.previous)?$/.test(file)) return keyOfPublicFile(terminal, file);
  return keyOfSigner(await fileSigner(terminal, file, options), file);
}

const keyName = ({ env }: Terminal, defaultKey: string, { key }: KeyOptions): string =>
  key ?? env['KUBECTL_CHAIN_KEY'] ?? defaultKey;

/** The file of the configured key; undefined if it is named as `ssh-agent`. Throws CLI_NO_KEY, CLI_KEY_UNKNOWN. */
export function keyFileOf(
  terminal: Terminal,
  home: string,
  defaultKey: string,
  options: KeyOptions,
): string | undefined {
  const named = keyName(terminal, defaultKey, options);
  if (named === '') throw new ChainError('CLI_NO_KEY', {});
  if (named === agentPrefix || named.startsWith(`${agentPrefix}:`)) return undefined;
  const file = [named, ...['pem', 'pub'].map((ending) => join(keysFolder(home), `${named}.${ending}`))].find(
    (path) => statSync(path, { throwIfNoEntry: false })?.isFile() === true,
  );
  if (file === undefined) throw new ChainError('CLI_KEY_UNKNOWN', { key: named });
  return file;
}

export function keyOfSigner(signer: Signer, file: string): SigningKey {
  return {
    publicKey: signer.publicKey,
    origin: file,
    file,
    algorithms: ['ed25519'],
    sign: async (message) => signer.sign(message),
  };
}

/** True if a key is configured. Commands that need a key only to show more content work without one. */
export function hasKey(terminal: Terminal, defaultKey: string, options: KeyOptions): boolean {
  return keyName(terminal, defaultKey, options) !== '';
}

async function fileSigner(terminal: Terminal, file: string, options: KeyOptions): Promise<Signer> {
  const mode = statSync(file).mode & 0o777;
  if ((mode & 0o077) !== 0) throw new ChainError('CLI_KEY_PERMISSION', { file, mode: mode.toString(8) });
  const pem = readText(file);
  if (pem.includes('BEGIN OPENSSH PRIVATE KEY'))
    throw new ChainError('CLI_SSH_KEY', {
      file,
      reason: 'an OpenSSH private key can only be used through ssh-agent',
      remedy: 'Add it with ssh-add, and use its .pub file.',
    });
  const passphraseFile = options.passphraseFile ?? terminal.env['KUBECTL_CHAIN_PASSPHRASE_FILE'];
  if (passphraseFile !== undefined && passphraseFile !== '') return decodePrivateKeyPem(pem, firstLine(passphraseFile));
  try {
    return decodePrivateKeyPem(pem, null);
  } catch (error) {
    if (!isChainError(error, 'CRYPTO_PASSPHRASE_MISSING')) throw error;
    if (!terminal.isInteractive) throw new ChainError('CLI_PASSPHRASE', { file }, { cause: error });
    const own = unlocked.get(terminal) ?? new Map<string, Signer>();
    const signer = own.get(pem) ?? decodePrivateKeyPem(pem, await terminal.ask(`Passphrase of ${file}: `, true));
    unlocked.set(terminal, own.set(pem, signer));
    return signer;
  }
}

export function firstLine(file: string): string {
  return firstLineOf(readText(file));
}

async function agentKey(terminal: Terminal, wanted: string): Promise<SigningKey> {
  const keys = await agentKeys(terminal.env['SSH_AUTH_SOCK']);
  const named = keys.filter(
    (key) => wanted === '' || key.comment === wanted || key.publicKey === wanted || keyIdOf(key.publicKey) === wanted,
  );
  // A name that selects one Ed25519 key must do so whatever other types the agent holds.
  const plain = named.filter((key) => !needsSshsig(key.publicKey));
  const fits = plain.length > 0 ? plain : named;
  const [key] = fits;
  if (key === undefined || fits.length > 1)
    throw new ChainError('CLI_AGENT', {
      reason: `${fits.length} of the ${keys.length} usable keys match, but exactly one must`,
    });
  return heldBy(terminal, key);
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
  return { ...heldBy(terminal, key), file };
}

function heldBy(terminal: Terminal, key: AgentKey): SigningKey {
  return {
    publicKey: key.publicKey,
    origin: `${agentPrefix}:${key.comment}`,
    // Every release and every DSSE tool verifies plain Ed25519.
    algorithms: needsSshsig(key.publicKey) ? ['sshsig'] : ['ed25519', 'sshsig'],
    onFallback: () => terminal.stderr('note: ssh-agent refused the whole message; asking it to sign a hash\n'),
    sign: (message, algorithm, purpose) => {
      // The agent has no terminal, and the token only blinks.
      if (key.isFido) terminal.stderr(`Touch your security key to ${purpose}.\n`);
      return checkedSign(terminal.env['SSH_AUTH_SOCK'], key, message, algorithm);
    },
  };
}

/** An agent is another process, so its signatures are verified before they are sent. */
async function checkedSign(
  socket: string | undefined,
  key: AgentKey,
  message: Uint8Array,
  algorithm: SignatureAlgorithm,
): Promise<Uint8Array> {
  const bare = await agentSign(socket, key, algorithm === 'sshsig' ? sshsigDataOf(message) : message);
  if (lacksUserPresence(key, bare))
    throw new ChainError('CLI_AGENT', {
      reason: 'the token signed without a touch, and the chain requires one',
      remedy: 'Use a key that was generated without -O no-touch-required.',
    });
  const signature = algorithm === 'sshsig' ? encodeSshsig(key, bare) : bare;
  if (!verifierOf(nativeBackend, algorithm)(key.publicKey, message, signature))
    throw new ChainError('CLI_AGENT', { reason: 'invalid signature' });
  return signature;
}

/**
 * Runs `build`, which signs one message. If an agent refuses to sign it whole, as a card does with a few hundred bytes, it is asked for an SSHSIG. The
 * agent protocol gives no reason for a refusal. Throws CLI_AGENT.
 */
export async function signedWith<T>(
  key: SigningKey,
  purpose: string,
  build: (signer: Required<Signer>) => T,
): Promise<T> {
  const [preferred, fallback] = key.algorithms;
  try {
    return await signedAs(key, preferred, purpose, build);
  } catch (cause) {
    if (fallback === undefined || !isChainError(cause, 'CLI_AGENT') || cause.payload.isRefusal !== true) throw cause;
    key.onFallback?.();
    return signedAs(key, fallback, purpose, build);
  }
}

/**
 * The formats sign synchronously, but an agent does not: a first run collects the data to sign, and the second one gets the signature. `build` must
 * not depend on anything else that changes.
 */
async function signedAs<T>(
  key: SigningKey,
  algorithm: SignatureAlgorithm,
  purpose: string,
  build: (signer: Required<Signer>) => T,
): Promise<T> {
  const run = (sign: Signer['sign']): T => build({ publicKey: key.publicKey, algorithm, sign });
  let message: Uint8Array = new Uint8Array();
  run((wanted) => {
    message = wanted;
    return new Uint8Array(algorithm === 'sshsig' ? SSHSIG_BYTES_MAX : SIGNATURE_BYTES);
  });
  const signature = await key.sign(message, algorithm, purpose);
  return run((wanted) => {
    if (Buffer.compare(wanted, message) !== 0) throw new Error('the data to sign changed between two runs');
    return signature;
  });
}

/** Names of the keys in the keys directory, generated or imported. */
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

export const descriptorOfKey = (keyFile: string): string => `${keyFile.replace(/\.(pem|pub)$/, '')}.descriptor.json`;

/** Whose key a descriptor file names; all empty if there is no such file. */
export function descriptorOf(file: string): Readonly<Record<'org' | 'member' | 'keyId', string>> {
  if (!existsSync(file)) return { org: '', member: '', keyId: '' };
  const { org, member } = openMemberDescriptor(file, descriptorLine('member descriptor', file));
  return { org, member: member.name, keyId: keyIdOf(member.key) };
}
