/** How nodes and the plugin speak about the secret in a webhook's URL without showing it. */
import { toHex, utf8Encode } from '../../codec/index.ts';
import type { Sha256 } from '../../ports/crypto.ts';

const FINGERPRINT_DOMAIN = utf8Encode('kubectl-chain/path-key/v1\0');

/** Nodes accept a replaced key for this long, because each API server loads the new gate at its own time. */
export const REPLACED_KEY_GRACE_MS = 10_000;

/** Keys are random, so this reveals nothing. The empty key stands for a path that has only the secret from the file. */
export const keyFingerprint = (key: string, sha256: Sha256): string =>
  toHex(sha256(FINGERPRINT_DOMAIN, utf8Encode(key)));

/** The name under which a node stores the keys that it has seen for a secret. A new secret in its file begins with an empty memory. */
export const pathKeysName = (fileSecret: string, sha256: Sha256): string =>
  `path-keys/${keyFingerprint(fileSecret, sha256)}`;
