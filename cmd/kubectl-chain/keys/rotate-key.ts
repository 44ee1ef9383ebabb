import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { signMemberDescriptor } from '../../../src/client/descriptor.ts';
import { toBase64 } from '../../../src/codec/index.ts';
import { encodePrivateKeyPem, generateSeed, keyIdOf, signerFromSeed } from '../../../src/crypto/index.ts';
import { ChainError } from '../../../src/errors/chain-error.ts';
import { createDurableFile, renameDurably, replaceDurableFile } from '../../../src/files/durable-file.ts';
import { rotationBytes } from '../../../src/modules/committee/key-rotation.ts';
import { memberWithKey, signAndSubmit } from '../chain/identity.ts';
import { withSession } from '../chain/session.ts';
import { signedWith, signingKey, type SigningKey } from '../chain/signing-key.ts';
import { newPassphrase } from './key-files.ts';
import type { SigningOptions } from '../output/options.ts';
import { printOutcome } from '../output/outcome.ts';
import { confirm } from '../terminal/confirm.ts';
import type { Terminal } from '../terminal/terminal.ts';

/**
 * Replaces a key. Both keys sign the change; it needs no vote and takes effect immediately. The new key is on disk before the chain gets it, and the
 * old one stays beside it as `.previous`. After an interruption the chain may have the new key or not, so the next attempt continues with the same one.
 */
export async function rotateKey(terminal: Terminal, options: SigningOptions): Promise<void> {
  await withSession(terminal, options, async (session) => {
    const { home, config, chain } = session;
    const key = await signingKey(terminal, home, config.defaultKey, options);
    const file = key.origin;
    if (!existsSync(file))
      throw new ChainError('CLI_USAGE', {
        problem: `${file} is not a file; to replace a key in ssh-agent, use \`kubectl chain propose member\` with the descriptor of \`keys import\``,
      });
    const nextFile = `${file}.next`;
    const begun = existsSync(nextFile)
      ? await signingKey(terminal, home, '', { ...options, key: nextFile })
      : undefined;
    const identity = await memberWithKey(session, key, begun);
    const { org, member } = identity;
    const owner = `${org}/${member.name}`;
    if (options.dryRun === true) return printOutcome(terminal, options, `key/${owner}`, 'would be replaced (dry run)');
    await confirm(terminal, options, `replace the key of ${owner}`);
    const next = begun ?? (await newKey(terminal, options, nextFile));
    let record: number | undefined;
    if (member.key !== next.publicKey) {
      terminal.stderr(`The new key is in ${nextFile}. If this command does not finish, run it again.\n`);
      const rotation = {
        chain: chain.genesisHash,
        owner,
        purpose: 'member',
        from: member.key,
        to: next.publicKey,
      } as const;
      const proof = toBase64(await next.sign(rotationBytes(rotation)));
      record = (await signAndSubmit(session, identity, { kind: 'member-key', to: next.publicKey, proof })).index;
    }
    replaceDurableFile(`${file}.previous`, readFileSync(file), 0o600);
    const described = { org, member: { ...member, key: next.publicKey } };
    const descriptor = await signedWith(next, (signer) => signMemberDescriptor(described, signer));
    writeFileSync(`${file.replace(/\.pem$/, '')}.descriptor.json`, `${Buffer.from(descriptor).toString()}\n`);
    // Last: as long as this file is there, another attempt continues here.
    renameDurably(nextFile, file);
    await printOutcome(terminal, options, `key/${owner}`, 'rotated', {
      keyFile: file,
      keyId: keyIdOf(next.publicKey),
      record,
    });
  });
}

async function newKey(terminal: Terminal, options: SigningOptions, file: string): Promise<SigningKey> {
  const seed = generateSeed();
  const signer = signerFromSeed(seed);
  createDurableFile(file, encodePrivateKeyPem(seed, await newPassphrase(terminal, options)), 0o600);
  return { publicKey: signer.publicKey, origin: file, sign: async (message) => signer.sign(message) };
}
