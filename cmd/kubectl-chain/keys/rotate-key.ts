import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { signMemberDescriptor } from '../../../src/client/descriptor.ts';
import { toBase64 } from '../../../src/codec/index.ts';
import { encodePrivateKeyPem, generateSeed, keyIdOf, signerFromSeed } from '../../../src/crypto/index.ts';
import { ChainError } from '../../../src/errors/chain-error.ts';
import { createDurableFile, renameDurably, replaceDurableFile } from '../../../src/files/durable-file.ts';
import { rotationBytes } from '../../../src/modules/committee/key-rotation.ts';
import { organisations } from '../../../src/review/chain/state-documents.ts';
import { memberWithAnyKey, memberWithKey, signAndSubmit, signerName, type Identity } from '../core/chain/identity.ts';
import { withSession, type Session } from '../core/chain/session.ts';
import {
  descriptorOfKey,
  keyOfPublicFile,
  keyOfSigner,
  signedWith,
  signingKey,
  type SigningKey,
} from '../core/chain/signing-key.ts';
import { publicKeyLine, readPublicKey } from '../core/chain/ssh-agent.ts';
import { newPassphrase } from './key-files.ts';
import type { SigningOptions } from '../core/output/options.ts';
import { printOutcome } from '../core/output/outcome.ts';
import { confirm } from '../core/terminal/confirm.ts';
import { keysFolder, readHomeConfig, writeHomeConfig } from '../core/terminal/home.ts';
import type { Terminal } from '../core/terminal/terminal.ts';
import { usageError } from '../../../src/errors/usage-error.ts';
import { tell } from '../core/terminal/tell.ts';
import { passkeyOfMember } from '../../../src/governance/members/passkeys.ts';
import { ownOrganisation } from './passkey-link.ts';

interface RotateOptions extends SigningOptions {
  readonly ssh?: string;
}

/** The new key of a rotation. */
interface Successor {
  /** The key, if it exists already. After an interruption the chain may have it or not. */
  readonly existing: SigningKey | undefined;
  readonly obtain: () => Promise<SigningKey>;
  /** Puts it in the place of the old key, which stays as `.previous`. Returns its file. */
  readonly install: (descriptor: () => Promise<string>) => Promise<string>;
}

/** Replaces a key. Both keys sign the change; it needs no vote and takes effect immediately. After an interruption, another attempt continues. */
export async function rotateKey(terminal: Terminal, options: RotateOptions): Promise<void> {
  await withSession(terminal, options, async (session) => {
    const key = await signingKey(terminal, session.home, session.config.defaultKey, options);
    if (await followOtherChain(session, key, options)) return;
    const { existing, obtain, install } =
      options.ssh === undefined ? await inFile(session, key, options) : await inAgent(session, key, options.ssh);
    const identity = await memberWithKey(session, key, existing);
    const { org, member } = identity;
    const owner = `${org}/${member.name}`;
    await tellOfPasskey(session, identity);
    if (options.dryRun === true) return printOutcome(terminal, options, `key/${owner}`, 'would be replaced (dry run)');
    await confirm(terminal, options, `replace the key of ${owner}`);
    const next = await obtain();
    const described = { org, member: { name: member.name, key: next.publicKey, roles: member.roles } };
    const descriptor = (): Promise<string> =>
      signedWith(
        next,
        'sign the descriptor of the new key',
        (signer) => `${Buffer.from(signMemberDescriptor(described, signer)).toString()}\n`,
      );
    const record = member.key === next.publicKey ? undefined : await register(session, identity, next);
    const keyFile = await install(descriptor);
    await printOutcome(terminal, options, `key/${owner}`, 'rotated', {
      keyFile,
      keyId: keyIdOf(next.publicKey),
      record,
    });
    const others = session.config.chains.filter(({ genesisHash }) => genesisHash !== session.chain.genesisHash);
    for (const name of new Set(others.map((other) => other.name)))
      tell(
        terminal,
        `note: if you are also a member of ${name}, run this next: kubectl chain keys rotate --chain ${name}`,
      );
  });
}

/** One key may serve several chains. After a rotation on one of them, this gives another the same new key. False if that is not the case. */
async function followOtherChain(session: Session, key: SigningKey, options: RotateOptions): Promise<boolean> {
  const { terminal, home } = session;
  const base = key.file?.replace(/\.(pem|pub)$/, '');
  const file = [`${key.file}.previous`, `${base}.pem.previous`].find((one) => base !== undefined && existsSync(one));
  if (file === undefined || existsSync(`${key.file}.next`)) return false;
  const members = (await organisations(session)).flatMap((org) => org.members);
  if (members.some((member) => member.key === key.publicKey)) return false;
  const previous = await signingKey(terminal, home, '', { ...options, key: file });
  if (!members.some((member) => member.key === previous.publicKey)) return false;
  const identity = await memberWithKey(session, previous);
  const owner = signerName(identity);
  await tellOfPasskey(session, identity);
  if (options.dryRun === true) {
    await printOutcome(terminal, options, `key/${owner}`, 'would be replaced (dry run)');
    return true;
  }
  await confirm(
    terminal,
    options,
    `replace the key of ${owner} on ${session.chain.name} with the one in ${key.origin}`,
  );
  const record = await register(session, identity, key);
  await printOutcome(terminal, options, `key/${owner}`, 'rotated', {
    keyFile: key.file,
    keyId: keyIdOf(key.publicKey),
    record,
  });
  return true;
}

async function tellOfPasskey(session: Session, identity: Identity): Promise<void> {
  if (passkeyOfMember(await ownOrganisation(session, identity), identity.member) === undefined) return;
  tell(
    session.terminal,
    'note: your passkey ends with the old key, so add it again afterwards. Its approvals still count.',
    '  If the telephone is lost, run this first: kubectl chain keys passkey --lost',
  );
}

/** Returns the index of the record. */
async function register(session: Session, identity: Identity, next: SigningKey): Promise<number> {
  const { terminal, chain } = session;
  const { org, member } = identity;
  const { publicKey: to } = next;
  tell(terminal, `The new key is in ${next.origin}. If this command does not finish, run it again.`);
  const bytes = rotationBytes({
    chain: chain.genesisHash,
    owner: `${org}/${member.name}`,
    purpose: 'member',
    from: member.key,
    to,
  });
  const proof = await signedWith(next, 'prove that you have the new key', (signer) => toBase64(signer.sign(bytes)));
  return (await signAndSubmit(session, identity, { kind: 'member-key', to, proof })).index;
}

/** A generated key, which is on disk before the chain gets it. */
async function inFile(
  { terminal, home }: Session,
  { origin: file }: SigningKey,
  options: SigningOptions,
): Promise<Successor> {
  if (!existsSync(file))
    throw usageError(
      `${file} is not a file; to replace a key in ssh-agent, add the new one to the agent, and give --ssh NEW.pub`,
    );
  const nextFile = `${file}.next`;
  const existing = existsSync(nextFile)
    ? await signingKey(terminal, home, '', { ...options, key: nextFile })
    : undefined;
  return {
    existing,
    async obtain() {
      if (existing !== undefined) return existing;
      const seed = generateSeed();
      createDurableFile(nextFile, encodePrivateKeyPem(seed, await newPassphrase(terminal, options)), 0o600);
      return keyOfSigner(signerFromSeed(seed), nextFile);
    },
    async install(descriptor) {
      replaceDurableFile(`${file}.previous`, readFileSync(file), 0o600);
      writeFileSync(descriptorOfKey(file), await descriptor());
      // Last: as long as this file is there, another attempt continues here.
      renameDurably(nextFile, file);
      return file;
    },
  };
}

/** A key in ssh-agent. It takes the name that the old key has in the keys directory; files elsewhere, such as in ~/.ssh, stay as they are. */
async function inAgent(session: Session, old: SigningKey, publicFile: string): Promise<Successor> {
  const { terminal, home } = session;
  const existing = await keyOfPublicFile(terminal, publicFile);
  if (existing.publicKey === old.publicKey)
    throw new ChainError('CLI_NOTHING', { what: `you already sign with the key of ${publicFile}` });
  // Otherwise the key of another member would pass for an interrupted rotation.
  const { member } = await memberWithAnyKey(session, old);
  if (member.key !== old.publicKey && member.key !== existing.publicKey)
    throw new ChainError('CLI_KEY_FOREIGN', { keyId: keyIdOf(old.publicKey) });
  const oldFile = old.file === undefined ? '' : resolve(old.file);
  const isInFolder = dirname(oldFile) === resolve(keysFolder(home));
  const file = isInFolder ? `${oldFile.replace(/\.(pem|pub)$/, '')}.pub` : resolve(publicFile);
  if (file !== oldFile && existsSync(file) && readPublicKey(file).publicKey !== existing.publicKey)
    throw new ChainError('CLI_FILE', { file, reason: 'the file contains a different key; nothing was overwritten' });
  return {
    existing,
    obtain: () => Promise.resolve(existing),
    async install(descriptor) {
      if (isInFolder) {
        writeFileSync(descriptorOfKey(file), await descriptor());
        replaceDurableFile(`${oldFile}.previous`, readFileSync(oldFile), 0o600);
        replaceDurableFile(file, publicKeyLine(readPublicKey(publicFile)), 0o644);
      }
      const config = readHomeConfig(home);
      if (resolve(config.defaultKey) === oldFile || config.defaultKey === old.origin)
        writeHomeConfig(home, { ...config, defaultKey: file });
      if (isInFolder && oldFile !== file) rmSync(oldFile);
      terminal.stderr(`If --key or KUBECTL_CHAIN_KEY points to the old key, change it to ${file}\n`);
      return file;
    },
  };
}
