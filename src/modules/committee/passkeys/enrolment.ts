/** How a member who has a terminal key gets a passkey and gives it up, without a vote. From app version 12 on. */
import { fromBase64 } from '../../../codec/index.ts';
import { originOf } from '../../../codec/passkey.ts';
import { algorithmOf } from '../../../codec/sshsig.ts';
import { ChainError } from '../../../errors/chain-error.ts';
import { checkRole, memberOf, organisation } from '../../../execution/active-config.ts';
import { done, type Execution, type Outcome } from '../../../execution/execution.ts';
import { orgKey } from '../../../execution/state-keys.ts';
import { pageOf } from '../../../governance/members/passkeys.ts';
import { enrolmentBytes, linkBytes } from '../../../ledger/passkey-link.ts';
import { verifierOf } from '../../../ledger/signature.ts';
import type { PublicKeyHex } from '../../../types/brand.ts';
import type { Organisation } from '../../../types/chain.ts';
import type { Enrolment } from '../../../types/passkey.ts';
import { recount } from '../../proposals/settle.ts';
import { keysInUse } from '../keys-in-use.ts';
import type { PasskeyAddPayload, PasskeyRemovePayload } from '../types.ts';

export const refuseLink = (reason: string): ChainError => new ChainError('GOVERNANCE_PASSKEY_LINK', { reason });

/** The page states all of an enrolment, so each part needs a signature of somebody else. Throws GOVERNANCE_PASSKEY_LINK, GOVERNANCE_ROLE. */
export function checkEnrolment(x: Execution, org: Organisation, { link, proof }: Enrolment, key: PublicKeyHex): void {
  const signer = memberOf(x.docs, org.name, link.by);
  const signature = fromBase64(link.signature);
  const verify = verifierOf(x.chain, algorithmOf(signature));
  if (signer.frozen === true || !verify(signer.key, linkBytes(x.chain.hash, org.name, link), signature))
    throw refuseLink(`it is not signed by a valid key of ${link.by}`);
  checkRole(x.docs, org.name, link.by, 'member');
  if (x.timeMs > link.notAfterMs) throw refuseLink('it has expired');
  const trial = fromBase64(proof);
  const isProven = x.chain.verifyPasskey(key, enrolmentBytes(x.chain.hash, org.name, link.member, key), trial);
  if (!isProven || originOf(key, trial) !== pageOf(org)?.url)
    throw refuseLink('the trial signature of the passkey is not valid for this page');
  if (keysInUse(x).has(key)) throw refuseLink('this passkey is already in use');
}

/** It replaces the member's earlier passkey, whose ballots stay. Throws GOVERNANCE_PASSKEY_LINK, GOVERNANCE_ROLE. */
export function executePasskeyAdd(x: Execution, payload: PasskeyAddPayload): Outcome {
  const { org, link, key } = payload;
  checkRole(x.docs, org, payload.member, 'page');
  if (link.by !== link.member) throw refuseLink('it is an invitation, which needs a vote');
  // The natural key then lasts as long as the link, so nobody can use the link twice.
  if (payload.notAfterMs !== link.notAfterMs) throw refuseLink('its transaction must expire with it');
  const own = organisation(x.docs, org) as Organisation;
  checkEnrolment(x, own, payload, key);
  const added = { member: link.member, key, by: memberOf(x.docs, org, link.member).key, sinceMs: x.timeMs };
  x.docs.put(orgKey(org), { ...own, passkeys: [...othersThan(own, link.member), added] });
  return done();
}

/** The telephone may be in other hands, so its ballots count no more. Throws GOVERNANCE_PASSKEY_UNKNOWN. */
export function executePasskeyRemove(x: Execution, { org, member }: PasskeyRemovePayload): Outcome {
  const own = organisation(x.docs, org) as Organisation;
  const passkeys = othersThan(own, member);
  if (passkeys.length === (own.passkeys ?? []).length) throw new ChainError('GOVERNANCE_PASSKEY_UNKNOWN', { member });
  x.docs.put(orgKey(org), { ...own, passkeys });
  recount(x, [{ org, member, passkey: true }]);
  return done();
}

const othersThan = ({ passkeys = [] }: Organisation, name: string): NonNullable<Organisation['passkeys']> =>
  passkeys.filter(({ member }) => member !== name);
