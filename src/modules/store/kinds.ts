import type { ConfigKinds } from '../../execution/execution.ts';
import type { Kinds } from '../../execution/kind.ts';
import { byNode } from '../../execution/signers.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { executeAnchor } from './anchor.ts';
import { putStore } from './definition.ts';
import { executeRefusal } from './refused-batch.ts';

export const transactions = {
  'store-anchor': {
    since: SINCE_VERSION.store,
    signer: byNode,
    // Any node can make one for each block of the store.
    lane: 'normal',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.header.height],
    check: 'execute',
    execute: executeAnchor,
  },
  'store-refusal': {
    since: SINCE_VERSION.store,
    signer: byNode,
    lane: 'reserved',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.node, p.batch],
    check: 'execute',
    execute: executeRefusal,
  },
} satisfies Partial<Kinds>;

export const configChanges = {
  'store-put': {
    since: SINCE_VERSION.store,
    comesIntoForce: 'after-delay',
    voters: 'all',
    requiredOrgs: 'none',
    isAlone: false,
    apply: putStore,
  },
} satisfies Partial<ConfigKinds>;

export const dueTransitions = {};
