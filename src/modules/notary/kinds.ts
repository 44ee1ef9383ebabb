import { SINCE_VERSION } from '../../types/rules.ts';
import { byMember } from '../../execution/signers.ts';
import { executeNotarisation } from './notarisation.ts';
import type { Kinds } from '../../execution/kind.ts';

export const transactions = {
  notarisation: {
    since: SINCE_VERSION.notarisation,
    signer: byMember,
    lane: 'normal',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.org, p.member, p.file.sha256],
    check: 'execute',
    execute: executeNotarisation,
  },
} satisfies Partial<Kinds>;

export const configChanges = {};

export const dueTransitions = {};
