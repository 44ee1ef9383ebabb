import type { Fault } from './fault.ts';
import { addOnFaults } from './faults/add-ons.ts';
import { approvalFaults } from './faults/approvals.ts';
import { consensusFaults } from './faults/consensus.ts';
import { logFaults } from './faults/log.ts';
import { namespaceFaults } from './faults/namespaces.ts';
import { receiptFaults } from './faults/receipts.ts';
import { teamFaults } from './faults/teams.ts';
import { zoneFaults } from './faults/zones.ts';

/** `--only N` counts in this list, from 1. */
export const faults: readonly Fault[] = [
  ...consensusFaults,
  ...logFaults,
  ...receiptFaults,
  ...zoneFaults,
  ...approvalFaults,
  ...namespaceFaults,
  ...addOnFaults,
  ...teamFaults,
];
