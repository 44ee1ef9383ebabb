import { entry } from '../define.ts';

export const cryptoErrors = {
  CRYPTO_SEED: entry<{ bytes: number }>(
    500,
    (p) => `an Ed25519 seed must have 32 bytes, not ${p.bytes}`,
    'This is a bug in the code that created the seed: report it.',
  ),
  CRYPTO_PUBLIC_KEY: entry<{ key: string }>(
    400,
    (p) => `${JSON.stringify(p.key)} is not an Ed25519 public key of 64 lowercase hexadecimal digits`,
    'Write the 32 bytes of the public key in hexadecimal.',
  ),
  CRYPTO_PEM: entry<{ reason: string }>(
    400,
    (p) => `invalid PKCS#8 PEM private key: ${p.reason}`,
    'Use a file that begins with BEGIN PRIVATE KEY or BEGIN ENCRYPTED PRIVATE KEY.',
  ),
  CRYPTO_KEY_TYPE: entry<{ type: string }>(
    400,
    (p) => `the private key has the type ${p.type}, not ed25519`,
    'Generate an Ed25519 key.',
  ),
  CRYPTO_PASSPHRASE_MISSING: entry<{ purpose: 'decrypt' | 'encrypt' }>(
    400,
    (p) =>
      p.purpose === 'decrypt'
        ? 'the private key is encrypted, and no passphrase was given'
        : 'the passphrase for the new private key is empty',
    'Set a passphrase.',
  ),
  CRYPTO_PASSPHRASE_WRONG: entry<Record<string, never>>(
    400,
    () => 'cannot decrypt the private key: the passphrase is wrong, or the file is corrupt',
    'Check the passphrase. If it is correct, restore the key file from a backup.',
  ),
} as const;
