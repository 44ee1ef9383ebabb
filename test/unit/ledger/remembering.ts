import { nativeBackend } from '../../../src/crypto/index.ts';
import type { CryptoBackend, Signer } from '../../../src/ports/crypto.ts';

// Test chains have the same keys and clock, so thousands of tests sign and verify the same first blocks, each on two nodes. Ed25519 is
// deterministic: OpenSSL is asked once for each input.

const ENTRIES_MAX = 20_000;
const MESSAGE_BYTES_MAX = 1_024;

const textOf = (bytes: Uint8Array): string =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('base64');

function memory<T>(): (context: string, message: Uint8Array, compute: () => T) => T {
  const known = new Map<string, T>();
  return (context, message, compute) => {
    if (message.length > MESSAGE_BYTES_MAX) return compute();
    if (known.size >= ENTRIES_MAX) known.clear();
    const key = `${context} ${textOf(message)}`;
    const value = known.get(key) ?? compute();
    known.set(key, value);
    return value;
  };
}

const signatures = memory<Uint8Array>();
const verdicts = memory<boolean>();

export function rememberingSigner(signer: Signer): Signer {
  const { publicKey } = signer;
  return { publicKey, sign: (message) => signatures(publicKey, message, () => signer.sign(message)).slice() };
}

export const rememberingBackend: CryptoBackend = {
  ...nativeBackend,
  verifyEd25519: (publicKey, message, signature) =>
    verdicts(`${publicKey} ${textOf(signature)}`, message, () =>
      nativeBackend.verifyEd25519(publicKey, message, signature),
    ),
};
