import type { Kinds } from '../../execution/kind.ts';
import { byNode } from '../../execution/signers.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { executeBaselineReport } from './baseline-report.ts';

export const transactions = {
  'baseline-report': {
    since: SINCE_VERSION.governedNamespaces,
    signer: byNode,
    lane: 'normal',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.cluster, p.node, p.policy, p.proposal, p.handled],
    check: 'execute',
    execute: executeBaselineReport,
  },
} satisfies Partial<Kinds>;

export const configChanges = {};

export const dueTransitions = {};
