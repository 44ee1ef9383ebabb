import type { ConfigKinds } from '../../execution/execution.ts';
import type { DueRules, Kinds } from '../../execution/kind.ts';
import { byMember } from '../../execution/signers.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { executeAccessClose, expireAccess } from './access.ts';
import { grantAccess } from './request.ts';

export const transactions = {
  'access-close': {
    since: SINCE_VERSION.access,
    signer: byMember,
    lane: 'reserved',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.org, p.member, p.nonce],
    check: 'execute',
    execute: executeAccessClose,
  },
} satisfies Partial<Kinds>;

export const configChanges = {
  // `accessTerms` replaces the votes of the configuration with those of the policies.
  'access-grant': {
    since: SINCE_VERSION.access,
    comesIntoForce: 'at-once',
    voters: 'all',
    requiredOrgs: 'none',
    isAlone: true,
    apply: grantAccess,
  },
} satisfies Partial<ConfigKinds>;

export const dueTransitions = { access: expireAccess } satisfies DueRules;
