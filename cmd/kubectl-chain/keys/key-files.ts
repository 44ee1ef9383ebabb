import { existsSync, mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { signMemberDescriptor } from '../../../src/client/descriptor.ts';
import { encodePrivateKeyPem, generateSeed, keyIdOf, signerFromSeed } from '../../../src/crypto/index.ts';
import { ChainError } from '../../../src/errors/chain-error.ts';
import { createDurableFile } from '../../../src/files/durable-file.ts';
import { LABEL_PATTERN } from '../../../src/schema/scalars.ts';
import type { OrgId, PublicKeyHex } from '../../../src/types/brand.ts';
import type { MemberRole } from '../../../src/types/chain.ts';
import {
  descriptorOfKey,
  descriptorOf,
  firstLine,
  keyNames,
  keyOfPublicFile,
  signedWith,
} from '../core/chain/signing-key.ts';
import { agentKeys, publicKeyLine, readPublicKey } from '../core/chain/ssh-agent.ts';
import type { KeyOptions, ListOptions } from '../core/output/options.ts';
import { printOutcome } from '../core/output/outcome.ts';
import { printList, type View } from '../core/output/print.ts';
import { homeFolder, keysFolder, readHomeConfig, writeHomeConfig } from '../core/terminal/home.ts';
import type { Terminal } from '../core/terminal/terminal.ts';
import { usageError } from '../../../src/errors/usage-error.ts';
import { tell } from '../core/terminal/tell.ts';

export interface GenerateOptions extends KeyOptions {
  readonly org: string;
  readonly out?: string;
  readonly role?: readonly string[];
  readonly output?: string;
}

const roles: readonly MemberRole[] = ['member', 'proposer', 'operator', 'auditor', 'emergency', 'directory', 'page'];

/**
 * Creates a key pair: NAME.pem (encrypted, 0600) and NAME.descriptor.json, which the organisation sends to the others. The key signs the descriptor,
 * so that nobody can register somebody else's key under their own name. Never overwrites a file.
 */
export async function generateKey(terminal: Terminal, name: string, options: GenerateOptions): Promise<void> {
  const member = { name, org: options.org, roles: checkedRoles(name, options) };
  const keyFile = unusedKeyFile(terminal, `${name}.pem`, options);
  const publicKey = writeMemberKey(keyFile, member, await newPassphrase(terminal, options));
  await reportNewKey(terminal, options, 'generated', { name, keyFile, publicKey });
}

/** The same for a key in ssh-agent: NAME.pub says which one it is, and the agent signs the descriptor. */
export async function importKey(
  terminal: Terminal,
  name: string,
  options: GenerateOptions & { readonly ssh: string },
): Promise<void> {
  const wanted = checkedRoles(name, options);
  if (options.out?.endsWith('.pub') === false) throw usageError(`--out ${options.out}: must end with .pub`);
  const keyFile = unusedKeyFile(terminal, `${name}.pub`, options);
  const key = await keyOfPublicFile(terminal, options.ssh);
  const described = { org: options.org as OrgId, member: { name, key: key.publicKey, roles: wanted } };
  const descriptor = await signedWith(key, 'sign the descriptor', (signer) => signMemberDescriptor(described, signer));
  writeNew(keyFile, publicKeyLine(readPublicKey(options.ssh)), 0o644);
  writeNew(descriptorOfKey(keyFile), Buffer.concat([descriptor, Buffer.from('\n')]), 0o644);
  await reportNewKey(terminal, options, 'imported', { name, keyFile, publicKey: key.publicKey });
}

/** Throws CLI_USAGE. */
export function checkMemberName(name: string): void {
  if (!/^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/.test(name))
    throw usageError(`"${name}": a member name may contain only lowercase letters, digits, - and .`);
}

/** Also checks the names of the member. Throws CLI_USAGE. */
export function checkedRoles(name: string, options: GenerateOptions): readonly MemberRole[] {
  checkMemberName(name);
  if (!LABEL_PATTERN.test(options.org)) throw usageError(`--org ${options.org}: must be an RFC 1123 label`);
  const wanted = options.role?.join() === 'none' ? [] : (options.role ?? ['member']);
  const unknown = wanted.find((role) => !roles.some((known) => known === role));
  if (unknown !== undefined)
    throw usageError(`--role ${unknown}: must be one of ${roles.join(', ')}, or "none" by itself`);
  const sole = wanted.find((role) => role === 'directory' || role === 'page');
  if (sole !== undefined && wanted.some((role) => role !== sole))
    throw usageError(`--role ${sole} cannot be combined with another role: generate a separate key for it`);
  return roles.filter((role) => wanted.includes(role));
}

function unusedKeyFile(terminal: Terminal, fileName: string, { out }: GenerateOptions): string {
  const keyFile = out ?? join(keysFolder(homeFolder(terminal.env)), fileName);
  const taken = [keyFile, descriptorOfKey(keyFile)].find((file) => existsSync(file));
  if (taken !== undefined)
    throw new ChainError('CLI_FILE', { file: taken, reason: 'the file already exists; nothing was overwritten' });
  return keyFile;
}

/** The first key in the keys directory becomes the default. */
async function reportNewKey(
  terminal: Terminal,
  options: GenerateOptions,
  outcome: string,
  { name, keyFile, publicKey }: { readonly name: string; readonly keyFile: string; readonly publicKey: PublicKeyHex },
): Promise<void> {
  const home = homeFolder(terminal.env);
  const descriptorFile = descriptorOfKey(keyFile);
  const isForPage = options.role?.includes('page') === true;
  const config = options.out === undefined && !isForPage ? readHomeConfig(home) : undefined;
  if (config !== undefined && config.defaultKey === '') writeHomeConfig(home, { ...config, defaultKey: name });
  const next = isForPage
    ? 'To register the voting page, run: kubectl chain propose page URL -f DESCRIPTOR\n'
    : 'Send the descriptor to a colleague; it is not secret.\n' +
      'For a new installation, your colleague adds it with --member DESCRIPTOR, and sends you an invitation for: kubectl chain join\n' +
      'For an existing installation, your colleague runs: kubectl chain propose member -f DESCRIPTOR. After the vote, check with: kubectl chain whoami\n';
  terminal.stderr(`key: ${keyFile}\ndescriptor: ${descriptorFile}\n${next}`);
  await printOutcome(terminal, options, `key/${name}`, outcome, {
    keyFile,
    descriptorFile,
    publicKey,
    keyId: keyIdOf(publicKey),
  });
}

/** Writes a new key, and the descriptor for it. Throws CLI_FILE if the key exists. */
export function writeMemberKey(
  keyFile: string,
  { name, org, roles }: { readonly name: string; readonly org: string; readonly roles: readonly MemberRole[] },
  passphrase: string | null,
): PublicKeyHex {
  const seed = generateSeed();
  const signer = signerFromSeed(seed);
  const member = { name, key: signer.publicKey, roles };
  const descriptor = signMemberDescriptor({ org: org as OrgId, member }, signer);
  // Refuses an empty passphrase, before there is any file.
  const pem = encodePrivateKeyPem(seed, passphrase);
  writeNew(keyFile, pem, 0o600);
  writeNew(descriptorOfKey(keyFile), Buffer.concat([descriptor, Buffer.from('\n')]), 0o644);
  return signer.publicKey;
}

export async function newPassphrase(terminal: Terminal, options: KeyOptions): Promise<string> {
  const file = options.passphraseFile ?? terminal.env['KUBECTL_CHAIN_PASSPHRASE_FILE'];
  if (file !== undefined && file !== '') return firstLine(file);
  if (!terminal.isInteractive) throw usageError('a new key needs a passphrase: use --passphrase-file');
  const passphrase = await terminal.ask('Passphrase for the new key: ', true);
  const again = await terminal.ask('Again: ', true);
  if (passphrase === '' || passphrase !== again) throw usageError('the passphrases are empty or do not match');
  return passphrase;
}

function writeNew(file: string, content: string | Uint8Array, mode: number): void {
  try {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    createDurableFile(file, content, mode);
  } catch (cause) {
    throw new ChainError('CLI_FILE', { file, reason: (cause as Error).message }, { cause });
  }
}

interface KeyJson {
  readonly name: string;
  readonly source: string;
  readonly org: string;
  readonly keyId: string;
  readonly isDefault: boolean;
}

const keyView: View<KeyJson> = {
  kind: 'Key',
  name: ({ name }) => `key/${name}`,
  columns: [
    { header: 'NAME', cell: ({ name }) => name },
    { header: 'ORG', cell: ({ org }) => org },
    { header: 'SOURCE', cell: ({ source }) => source },
    { header: 'KEY', cell: ({ keyId }) => keyId.slice(0, 16) },
    { header: 'DEFAULT', cell: ({ isDefault }) => String(isDefault) },
  ],
};

/** Lists the keys in the keys directory, without their passphrases, and those of the agent. */
export async function listKeys(terminal: Terminal, options: ListOptions): Promise<void> {
  const home = homeFolder(terminal.env);
  const { defaultKey } = readHomeConfig(home);
  const files: KeyJson[] = [];
  for (const name of keyNames(home)) {
    const { org, keyId } = descriptorOf(join(keysFolder(home), `${name}.descriptor.json`));
    const source = existsSync(join(keysFolder(home), `${name}.pem`)) ? 'file' : 'ssh-agent';
    files.push({ name, org, keyId, source, isDefault: name === defaultKey });
  }
  const socket = terminal.env['SSH_AUTH_SOCK'];
  const held =
    socket === undefined || socket === ''
      ? []
      : await agentKeys(socket).catch((error: Error) => ignored(terminal, error));
  const agent = held.map(({ comment, publicKey }) => {
    const name = `ssh-agent:${comment}`;
    return { name, org: '', keyId: keyIdOf(publicKey), source: 'ssh-agent', isDefault: name === defaultKey };
  });
  const others = agent.filter(({ keyId }) => !files.some((one) => one.source === 'ssh-agent' && one.keyId === keyId));
  await printList(terminal, options, keyView, [...files, ...others]);
}

/** Shells that outlive their session name an agent that has ended. */
function ignored(terminal: Terminal, error: Error): [] {
  tell(terminal, `note: the keys in ssh-agent are not listed: ${error.message}`);
  return [];
}
