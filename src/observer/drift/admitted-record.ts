import type { LeafIndex, ValidatorId } from '../../types/brand.ts';
import type { ChangeAttestation } from '../../types/change.ts';

/** An admitted change, and the nodes that attested it. */
export interface AdmittedRecord {
  /** Of its decision. */
  readonly leaf: LeafIndex;
  /** Of its block. */
  readonly height: number;
  readonly timeMs?: number | undefined;
  /** It may have been allowed before its block. Then records of the object can be in another order than its changes. Only with receipts. */
  readonly mayBeLate?: boolean;
  /** No voter saw its content: it needed no votes, or used an access, break-glass or a ticket. */
  readonly isUnvoted?: boolean;
  readonly attestation: ChangeAttestation;
  readonly nodes: readonly ValidatorId[];
}

/** Each record follows its admission request by at most this many blocks. */
const laterMax = 1_000;

/** No record this far below the one of its creation can admit a change of an object. */
export function isBefore({ height }: AdmittedRecord, created: AdmittedRecord | undefined): boolean {
  return created !== undefined && height < created.height - laterMax;
}

/**
 * `withheld`: a node that attested it is connected and does not send it. `unreachable`: all nodes that attested it are
 * away. `gone`: it was erased by vote, has expired or was never kept, and nobody is to blame.
 */
export type BodyAnswer = Uint8Array | 'withheld' | 'unreachable' | 'gone';
