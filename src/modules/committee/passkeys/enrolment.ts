/** How a member who has a terminal key gets a passkey and gives it up, without a vote. From app version 12 on. */
import { fromBase64 } from '../../../codec/index.ts';
import { originOf } from '../../../codec/passkey.ts';
import { algorithmOf } from '../../../codec/sshsig.ts';
import { ChainError } from '../../../errors/chain-error.ts';
import { checkRole, memberOf, organisation } from '../../../execution/active-config.ts';
import { done, type Execution, type Outcome } from '../../../execution/execution.ts';
import { orgKey } from '../../../execution/state-keys.ts';
import { pageOf, passkeyOfMember } from '../../../governance/members/passkeys.ts';
import { enrolmentBytes, INVITATION_LIFE_MS, LINK_LIFE_MS, linkBytes } from '../../../ledger/passkey-link.ts';
import { verifierOf } from '../../../ledger/signature.ts';
import type { PublicKeyHex } from '../../../types/brand.ts';
import type { Organisation } from '../../../types/chain.ts';
import type { Enrolment } from '../../../types/passkey.ts';
import { recount } from '../../proposals/settle.ts';
import { keysInUse } from '../keys-in-use.ts';
import type { PasskeyAddPayload, PasskeyOfferPayload, PasskeyRemovePayload } from '../types.ts';
import { putExpiring } from '../../../execution/expiry.ts';
import { offeredPasskeyKey, usedLinkKey } from '../state-keys.ts';
import { voidPasskeys } from './voiding.ts';

/** For the clock of the machine that made a link. */
const CLOCK_SLACK_MS = 86_400_000;

export const refuseLink = (reason: string): ChainError => new ChainError('GOVERNANCE_PASSKEY_LINK', { reason });

/** The page states all of an enrolment, so each part needs a signature of somebody else. Throws GOVERNANCE_PASSKEY_LINK, GOVERNANCE_ROLE. */
export function useLink(x: Execution, org: Organisation, { link, proof }: Enrolment, key: PublicKeyHex): void {
  const signer = memberOf(x.docs, org.name, link.by);
  const signature = fromBase64(link.signature);
  const verify = verifierOf(x.chain, algorithmOf(signature));
  if (signer.frozen === true || !verify(signer.key, linkBytes(x.chain.hash, org.name, link), signature))
    throw refuseLink(`it is not signed by a valid key of ${link.by}`);
  checkRole(x.docs, org.name, link.by, 'member');
  if (x.timeMs > link.notAfterMs) throw refuseLink('it has expired');
  if (link.notAfterMs > x.timeMs + INVITATION_LIFE_MS + CLOCK_SLACK_MS) throw refuseLink('it is valid for too long');
  if (x.docs.get(usedLinkKey(org.name, link)) !== undefined) throw refuseLink('it has been used already');
  const trial = fromBase64(proof);
  const isProven = x.chain.verifyPasskey(key, enrolmentBytes(x.chain.hash, org.name, link.member, key), trial);
  if (!isProven || originOf(key, trial) !== pageOf(org)?.url)
    throw refuseLink('the trial signature of the passkey is not valid for this page');
  if (keysInUse(x).has(key)) throw refuseLink('this passkey is already in use');
  putExpiring(x, usedLinkKey(org.name, link), { untilMs: link.notAfterMs });
}

/** Anybody who has seen the link may have opened it, so this passkey can sign nothing yet. Throws GOVERNANCE_PASSKEY_LINK, GOVERNANCE_ROLE. */
export function executePasskeyOffer(x: Execution, payload: PasskeyOfferPayload): Outcome {
  const { org, link, key } = payload;
  checkRole(x.docs, org, payload.member, 'page');
  if (link.by !== link.member) throw refuseLink('it is an invitation, which needs a vote');
  useLink(x, organisation(x.docs, org) as Organisation, payload, key);
  putExpiring(x, offeredPasskeyKey(org, link.member), { key, link: link.notAfterMs, untilMs: x.timeMs + LINK_LIFE_MS });
  return done();
}

/** It replaces the member's earlier passkey, whose ballots stay. Throws GOVERNANCE_PASSKEY_LINK. */
export function executePasskeyAdd(x: Execution, { org, member, key }: PasskeyAddPayload): Outcome {
  if (x.docs.get(offeredPasskeyKey(org, member))?.key !== key) throw refuseLink('it was not confirmed in time');
  if (keysInUse(x).has(key)) throw refuseLink('this passkey is already in use');
  const own = organisation(x.docs, org) as Organisation;
  const signer = memberOf(x.docs, org, member);
  const after = { ...own, passkeys: [...othersThan(own, member), { member, key, by: signer.key, sinceMs: x.timeMs }] };
  if (passkeyOfMember(after, signer) === undefined) throw refuseLink('the page has been frozen or has moved');
  x.docs.put(orgKey(org), after);
  x.docs.delete(offeredPasskeyKey(org, member));
  return done();
}

/** The telephone may be in other hands, so its approvals count no more. Throws GOVERNANCE_PASSKEY_UNKNOWN. */
export function executePasskeyRemove(x: Execution, { org, member }: PasskeyRemovePayload): Outcome {
  const own = organisation(x.docs, org) as Organisation;
  const passkeys = othersThan(own, member);
  if (passkeys.length === (own.passkeys ?? []).length) throw new ChainError('GOVERNANCE_PASSKEY_UNKNOWN', { member });
  recount(x, voidPasskeys(x, { ...own, passkeys }, [member]));
  return done();
}

const othersThan = ({ passkeys = [] }: Organisation, name: string): NonNullable<Organisation['passkeys']> =>
  passkeys.filter(({ member }) => member !== name);
