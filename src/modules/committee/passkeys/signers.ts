import { ChainError } from '../../../errors/chain-error.ts';
import { memberOf, organisation } from '../../../execution/active-config.ts';
import type { SignerRule } from '../../../execution/kind.ts';
import { passkeyOfMember } from '../../../governance/members/passkeys.ts';
import type { Organisation } from '../../../types/chain.ts';
import type { MemberPayload } from '../../../types/payload-base.ts';

/** It is restricted, so that the page cannot fill the log with refused ballots, or use up a member's numbers with them. */
export const byPasskey: SignerRule<MemberPayload> = {
  isMember: true,
  find(docs, _validators, { org, member }) {
    const voter = memberOf(docs, org, member);
    const key = passkeyOfMember(organisation(docs, org) as Organisation, voter);
    if (key === undefined) throw new ChainError('GOVERNANCE_PASSKEY_UNKNOWN', { member });
    return { org, key, isRestricted: true };
  },
};
