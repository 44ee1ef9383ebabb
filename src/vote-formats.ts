/**
 * The formats of the consensus engines that everybody needs who verifies a block or an equivocation: nodes, `fsck` and the plugin. Outside of the
 * embedded engine, only this file imports its formats (`test/unit/tidy`).
 *
 * The state machine reads signed votes with its own code, because its rules must never change with the engine.
 */
import { verifyCertificate as verifyEmbedded, type VerifyContext } from './consensus/index.ts';
import { nativeBackend } from './crypto/index.ts';
import { verifyCometCertificate } from './ledger/certificate.ts';
import type { Certificate, CometPosition } from './types/chain.ts';

export type { Equivocation } from './consensus/index.ts';
export { signBytes } from './consensus/sign-bytes.ts';

/** `comet`: where CometBFT decides that height; without it, the embedded engine does. Throws CONSENSUS_*, LEDGER_CERTIFICATE_*, LEDGER_INCLUSION. */
export function verifyCertificate(
  context: VerifyContext & { readonly comet?: CometPosition | undefined },
  certificate: Certificate,
): void {
  const { chain, voteKeys, verify, comet } = context;
  if (comet === undefined) return verifyEmbedded(context, certificate);
  const voters = voteKeys.map((voteKey, index) => ({ id: `validator ${index}`, voteKey }));
  verifyCometCertificate(certificate, voters, chain, { ...nativeBackend, verifyEd25519: verify }, comet);
}
