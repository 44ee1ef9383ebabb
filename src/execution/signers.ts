import type { SignerRule } from './kind.ts';
import type { NodePayload, MemberPayload } from '../types/payload-base.ts';
import { validatorById, memberOf } from './active-config.ts';
import { ChainError } from '../errors/chain-error.ts';
import { isDirectory } from '../governance/members/leavers.ts';
import { isPage } from '../governance/members/passkeys.ts';

/** The transaction key of a validator. */
export const byNode: SignerRule<Pick<NodePayload, 'node'>> = {
  isMember: false,
  find(_docs, validators, { node }) {
    const { org, txKey } = validatorById(validators, node);
    return { org, key: txKey };
  },
};

export const byMember: SignerRule<MemberPayload> = {
  isMember: true,
  find(docs, _validators, { org, member: name }) {
    const member = memberOf(docs, org, name);
    // Refused here, and not when it is executed, so that no block records it: a thief could fill the log.
    if (member.frozen === true) throw new ChainError('GOVERNANCE_KEY_FROZEN', { owner: `${org}/${name}` });
    if (isDirectory(member)) throw new ChainError('GOVERNANCE_DIRECTORY_KEY', { owner: `${org}/${name}` });
    if (isPage(member)) throw new ChainError('GOVERNANCE_PAGE_KEY', { owner: `${org}/${name}` });
    return { org, key: member.key };
  },
};

/** For the few kinds of transaction that the keys of the directory and of the page may sign. Each of them checks the role itself. */
export const byService: SignerRule<MemberPayload> = {
  isMember: true,
  find(docs, _validators, { org, member: name }) {
    const { key, frozen } = memberOf(docs, org, name);
    if (frozen === true) throw new ChainError('GOVERNANCE_KEY_FROZEN', { owner: `${org}/${name}` });
    return { org, key, isRestricted: true };
  },
};
