import type { Kinds } from '../../execution/kind.ts';
import { byNode } from '../../execution/signers.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { executeCanaryReport } from './canary-report.ts';
import { executeDataLoss } from './data-loss.ts';

export const transactions = {
  'canary-report': {
    since: SINCE_VERSION.zones,
    signer: byNode,
    lane: 'reserved',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.cluster, p.node, p.throughMs],
    check: 'execute',
    execute: executeCanaryReport,
  },
  'data-loss': {
    since: SINCE_VERSION.dataLosses,
    signer: byNode,
    lane: 'reserved',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.node, p.height],
    check: 'execute',
    execute: executeDataLoss,
  },
} satisfies Partial<Kinds>;

export const configChanges = {};

export const dueTransitions = {};
