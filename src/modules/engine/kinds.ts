import type { ConfigKinds } from '../../execution/execution.ts';
import type { Kinds } from '../../execution/kind.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { notReadyOrgs, setEngine } from './move.ts';
import { byNodeOrJoiner, executeEngineReady } from './report.ts';

export const transactions = {
  'engine-ready': {
    since: SINCE_VERSION.engines,
    signer: byNodeOrJoiner,
    // Any node can make one for each block.
    lane: 'normal',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.node, p.height],
    check: 'execute',
    execute: executeEngineReady,
  },
} satisfies Partial<Kinds>;

export const configChanges = {
  'engine-set': {
    since: SINCE_VERSION.engines,
    comesIntoForce: 'after-delay',
    voters: 'all',
    requiredOrgs: 'none',
    isAlone: true,
    apply: setEngine,
    failureDetails: notReadyOrgs,
  },
} satisfies Partial<ConfigKinds>;

export const dueTransitions = {};
