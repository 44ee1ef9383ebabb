import type { Fault } from '../fault.ts';

const epoch = 'test/unit/modules/receipts/epoch.test.ts';
const receipts = 'test/unit/replica/receipts/receipts.test.ts';

/** A change that a quorum has receipted is in the log before the rules change. */
export const receiptFaults: readonly Fault[] = [
  {
    fault: 'An epoch ends without a quorum.',
    file: 'src/modules/receipts/epoch.ts',
    find: 'reports >= needed',
    replace: 'reports + 1 >= needed',
    test: epoch,
  },
  {
    fault: 'A change is receipted while the rules are about to change.',
    file: 'src/modules/receipts/receiptable.ts',
    find: 'epoch === undefined || epoch.closing !== null',
    replace: 'epoch === undefined',
    test: epoch,
  },
  {
    fault: 'A change that a policy matches gets a receipt.',
    file: 'src/modules/receipts/receiptable.ts',
    find: 'attributes).length > 0',
    replace: 'attributes).length > 1',
    test: epoch,
  },
  {
    fault: 'A receipt is sent before the change is on disk.',
    file: 'src/replica/receipts/receipt-issuer.ts',
    find: 'await list.add(',
    replace: 'void list.add(',
    test: receipts,
  },
  {
    fault: 'A validator gives receipts in an epoch that it has closed.',
    file: 'src/replica/receipts/receipt-issuer.ts',
    find: 'list.closedEpoch === terms.epoch || ',
    replace: '',
    test: receipts,
  },
  {
    fault: 'A receipted change is forgotten when only one of its attestations is committed.',
    file: 'src/replica/receipts/uncommitted-receipts.ts',
    find: 'if (entry?.left.size === 0) this.#remove(entry);',
    replace: 'if (entry !== undefined) this.#remove(entry);',
    test: receipts,
  },
  {
    fault: 'A receipt too few allows a change.',
    file: 'src/replica/receipts/receipt-counter.ts',
    find: 'isQuorum(by.size, ',
    replace: 'isQuorum(by.size + 1, ',
    test: receipts,
  },
  {
    fault: 'Receipts of an earlier epoch count.',
    file: 'src/replica/receipts/receipt-counter.ts',
    find: 'present?.from !== epoch',
    replace: 'present === null',
    test: receipts,
  },
  {
    fault: 'A forged receipt counts.',
    file: 'src/replica/receipts/receipt-counter.ts',
    find: 'if (!isSigned) return app.validators().some(({ checkpointKey }) => checkpointKey === key);',
    replace: '',
    test: receipts,
  },
  {
    fault: 'A validator announces that it has closed an epoch before that is on disk.',
    file: 'src/replica/receipts/receipts.ts',
    find: 'await list.close(from)',
    replace: 'void list.close(from)',
    test: receipts,
  },
];
