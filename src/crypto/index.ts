/** The public interface: the crypto port, and keys. */
export { nativeBackend } from './native.ts';
export { keyIdOf, publicKeyHex, publicKeyObject, rawPublicKeyOf } from './public-key.ts';
export { generateSeed, privateKeyFromSeed, signerFromSeed } from './signer.ts';
export { decodePrivateKeyPem, decodePublicKeyPem, decodeSeedPem, encodePrivateKeyPem } from './pem.ts';
export { sshsigDataOf } from './sshsig.ts';
