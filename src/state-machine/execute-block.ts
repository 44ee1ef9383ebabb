// This file executes a block. Every change, vote and observer's report arrives here as a transaction, once consensus
// has put it in order. Each transaction is handed to the rule for its kind in src/modules, and is appended to the log
// together with its result. That log entry is called a leaf.
//
// Every node must compute exactly the same bytes, so execution depends only on the block and the previous state, and
// never on a clock or on chance.

import type { Hash, LeafIndex } from '../types/brand.ts';
import { SINCE_VERSION } from '../types/rules.ts';
import type { Validator } from '../types/chain.ts';
import type { ExecutedTx } from '../ports/application.ts';
import type { DecodedTransaction } from '../ledger/transaction.ts';
import { auditEntries, type AuditEntry } from '../ledger/audit-index.ts';
import { leafBytes } from '../ledger/leaf.ts';
import type { StateOverlay } from '../ledger/state/state-overlay.ts';
import { metaOf } from '../execution/active-config.ts';
import { Documents, type DocumentReader } from '../execution/documents.ts';
import { runDueTransitions } from './kinds.ts';
import { endEpoch } from '../modules/receipts/end-epoch.ts';
import { beginEpochs } from '../modules/receipts/epoch.ts';
import { attempt, type Chain, type Execution, type LastBlockFacts } from '../execution/execution.ts';
import { executeTx } from './execute-tx.ts';
import { beginTopics, listUnusualProposals, withTopicLink } from './topics.ts';
import { dropExpired, storeExpiring } from '../execution/expiry.ts';
import { KEY } from '../execution/state-keys.ts';
import { recordLastBlock } from '../modules/committee/validators/validator-sets.ts';
import { recountAfterUpgrade } from '../modules/proposals/settle.ts';
import { retireProposals } from '../modules/proposals/retirement.ts';
import { noteUpgradeToRights } from '../modules/admission/legacy/carried-over.ts';
import { noteUpgradeToGracePeriods } from '../modules/admission/legacy/earlier-deletions.ts';

export interface BlockFacts {
  readonly height: number;
  readonly appVersion: number;
  readonly timeMs: number;
  /** The index in the log of this block's first leaf. */
  readonly firstLeaf: number;
  readonly last: LastBlockFacts;
}

/**
 * The outcome of executing a block's transactions. The block's header, and the leaf that closes the block, are built
 * from it afterwards.
 */
export interface ExecutedTxs {
  readonly taken: readonly Uint8Array[];
  readonly hashes: readonly Hash[];
  readonly leaves: readonly Uint8Array[];
  readonly txs: readonly ExecutedTx[];
  readonly indexes: readonly AuditEntry[];
  readonly execution: Execution;
}

/**
 * Starts the execution of a block. Its writes go to `overlay`, so the committed state is not touched. `committed` reads
 * the documents of the state beneath that overlay.
 */
export function beginExecution(
  chain: Chain,
  overlay: StateOverlay,
  validators: readonly Validator[],
  facts: BlockFacts,
  committed?: DocumentReader,
): Execution {
  return {
    chain,
    docs: new Documents(overlay, committed),
    height: facts.height,
    appVersion: facts.appVersion,
    timeMs: facts.timeMs,
    validators,
    logSize: facts.firstLeaf,
    policies: undefined,
    changedProposals: new Set(),
    decisions: [],
    ranDue: new Set(),
    retired: [],
    expiring: [],
  };
}

/** The transactions of a block, as they are executed. */
export interface RunningBlock {
  /** If the transaction is not allowed in the block, nothing of it remains. `onDropped` then throws if that makes the whole block invalid. */
  readonly add: (tx: DecodedTransaction, onDropped: (error: unknown) => void) => ExecutedTx | undefined;
  readonly end: () => ExecutedTxs;
}

/** Runs a block. It first does the work that depends only on time, such as ending overdue proposals. */
export function runBlock(x: Execution, facts: BlockFacts): RunningBlock {
  beginTopics(x);
  recordLastBlock(x, facts.last);
  beginEpochs(x);
  dropExpired(x);
  retireProposals(x);
  recountAfterUpgrade(x);
  noteUpgradeToRights(x);
  noteUpgradeToGracePeriods(x);
  runDueTransitions(x);
  const { height, timeMs, appVersion } = facts;
  const taken: Uint8Array[] = [];
  const leaves: Uint8Array[] = [];
  const txs: ExecutedTx[] = [];
  const indexes: AuditEntry[] = [];
  return {
    add(tx, onDropped) {
      const leaf = (facts.firstLeaf + taken.length) as LeafIndex;
      let bytes: Uint8Array;
      let result: ExecutedTx['result'];
      try {
        [bytes, result] = attempt(x, () => {
          const outcome = withTopicLink(x, tx.payload, leaf, executeTx(x, tx, leaf));
          return [leafBytes({ height, index: leaf, ...outcome }, tx.bytes), outcome.result] as const;
        });
      } catch (error) {
        onDropped(error);
        return undefined;
      }
      // The list of a topic must end with its first link, so it has no record of earlier rules.
      for (const entry of auditEntries(leaf, tx.payload, result, timeMs))
        if (entry[0] !== 'topic' || appVersion >= SINCE_VERSION.topics) indexes.push(entry);
      const executed = { hash: tx.hash, leaf, result };
      taken.push(tx.bytes);
      leaves.push(bytes);
      txs.push(executed);
      return executed;
    },
    end() {
      endEpoch(x);
      listUnusualProposals(x);
      storeExpiring(x);
      x.docs.put(KEY.meta, { ...metaOf(x.docs), height, timeMs, appVersion });
      return { taken, hashes: txs.map(({ hash }) => hash), leaves, txs, indexes, execution: x };
    },
  };
}
