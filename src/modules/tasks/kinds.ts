import { SINCE_VERSION } from '../../types/rules.ts';
import { byNode } from '../../execution/signers.ts';
import { executeTaskResult } from './task.ts';
import type { Kinds } from '../../execution/kind.ts';

export const transactions = {
  'task-result': {
    since: SINCE_VERSION.releases,
    signer: byNode,
    lane: 'reserved',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.node, p.proposal, p.result],
    check: 'execute',
    execute: executeTaskResult,
  },
} satisfies Partial<Kinds>;

export const configChanges = {};

export const dueTransitions = {};
