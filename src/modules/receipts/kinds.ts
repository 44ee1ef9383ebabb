import { SINCE_VERSION } from '../../types/rules.ts';
import { byNode } from '../../execution/signers.ts';
import { executeEpoch, EPOCH_DUE } from './epoch.ts';
import type { Kinds, DueRules } from '../../execution/kind.ts';

export const transactions = {
  epoch: {
    since: SINCE_VERSION.epochs,
    signer: byNode,
    lane: 'reserved',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.node, p.epoch, p.act, p.notAfterMs],
    check: 'execute',
    execute: executeEpoch,
  },
} satisfies Partial<Kinds>;

export const configChanges = {};

export const dueTransitions = {
  // It only allows a tick.
  [EPOCH_DUE]: () => {},
} satisfies DueRules;
