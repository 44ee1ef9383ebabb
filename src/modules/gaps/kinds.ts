import type { Kinds } from '../../machine/kind.ts';
import { byNode } from '../../machine/signers.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { executeCanaryReport } from './canary-report.ts';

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
} satisfies Partial<Kinds>;

export const configChanges = {};

export const dueTransitions = {};
