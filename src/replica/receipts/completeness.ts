import { utf8Decode, utf8Encode } from '../../codec/index.ts';
import type { NodeDatabase } from '../../db/index.ts';
import { fenceKey, decodeFence } from '../signing/signing-fence.ts';

/** Node-local value: which list belongs to this store, and whether it is whole. */
const completenessKey = 'owed/memory';

interface StoredCompleteness {
  /** Id of the list; null: the one that the next start creates. */
  readonly list: string | null;
  /** The signing fence of the store at that time: see `signing-fence.ts`. */
  readonly past: string;
  /** The newest epoch in which this node may have given receipts that it does not know; -1: there is none; null: not known yet. */
  readonly lostIn: number | null;
}

/**
 * Whether this node knows all receipts that it gave. With a missing, damaged or restored list it does not. A missing list must not look like an empty one:
 * the node would report that all its receipts are committed. So it gives no receipts, closes no epoch and answers nobody until an epoch begins that is newer than all it may
 * have forgotten.
 */
export class ReceiptCompleteness {
  readonly #local: NodeDatabase['local'];
  #stored: StoredCompleteness;

  /** `list`: its id, which a new list does not share. */
  static async open(local: NodeDatabase['local'], list: string): Promise<ReceiptCompleteness> {
    const bytes = local.get(completenessKey);
    const past = textAt(local);
    const known =
      bytes === undefined ? { list, past: '', lostIn: -1 } : (JSON.parse(utf8Decode(bytes)) as StoredCompleteness);
    const lostIn = (known.list ?? list) === list ? lostAfter(known, past) : null;
    const completeness = new ReceiptCompleteness(local, { list, past, lostIn });
    await completeness.#save();
    return completeness;
  }

  private constructor(local: NodeDatabase['local'], completeness: StoredCompleteness) {
    this.#local = local;
    this.#stored = completeness;
  }

  isCompleteIn(epoch: number): boolean {
    const { lostIn } = this.#stored;
    return lostIn !== null && epoch > lostIn;
  }

  /** This node takes part, and this is the present epoch: everything that it has forgotten is older, or belongs to this one. */
  async isParticipating(epoch: number): Promise<void> {
    const past = textAt(this.#local);
    const before = this.#stored;
    const lostIn = lostAfter(before, past);
    this.#stored = { ...before, past, lostIn: lostIn ?? epoch };
    if (past !== before.past || lostIn === null) await this.#save();
  }

  #save(): Promise<void> {
    return this.#local.put(completenessKey, utf8Encode(JSON.stringify(this.#stored)));
  }
}

/**
 * For a restore that accepts a data loss, after it has written the fence. The loss on the log covers the forgotten receipts, and no validator is left that
 * could close their epoch.
 */
export function abandonReceipts(local: NodeDatabase['local']): Promise<void> {
  const stored: StoredCompleteness = { list: null, past: textAt(local), lostIn: -1 };
  return local.put(completenessKey, utf8Encode(JSON.stringify(stored)));
}

/** The signing fence of a store changes when it is restored, and when the node learns how far it may have signed. */
export function lostAfter({ past: before, lostIn }: Omit<StoredCompleteness, 'list'>, past: string): number | null {
  if (past === before || past === '') return lostIn;
  const [was, is] = [before, past].map((text) => decodeFence(text === '' ? undefined : utf8Encode(text)));
  // The chain is being founded, so there is nothing to forget.
  if (is?.reason === 'empty' && is.through === 0) return -1;
  const isResolved = was?.through === null && was.reason === is?.reason;
  return isResolved ? lostIn : null;
}

function textAt(local: NodeDatabase['local']): string {
  const bytes = local.get(fenceKey);
  return bytes === undefined ? '' : utf8Decode(bytes);
}
