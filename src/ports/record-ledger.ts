import type { Hash } from '../types/brand.ts';
import type { RecordedChange } from '../modules/admission/types.ts';

export type RecordOutcome =
  /** It is durable in the spool of this node, and will be added to the log. */
  | { readonly kind: 'spooled' }
  /** The spool is full or its disk too slow. The record is counted as lost, unless it reaches the log later. */
  | { readonly kind: 'lost'; readonly reason: string };

/** How the record webhook writes to the log. */
export interface RecordLedger {
  /** Never rejects. Resolves at `deadlineMs` (epoch) at the latest, whatever the state of chain and disk. */
  record(change: RecordedChange, keyId: Hash, deadlineMs: number): Promise<RecordOutcome>;
  /** A write of the control plane that could not even be submitted. It is counted with those that the spool did not accept. */
  missed(): void;
}
