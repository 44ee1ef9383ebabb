import type { Hash, StateKey, LeafIndex, OrgId } from '../../types/brand.ts';

/** Who has notarised a file, by the SHA-256 of its content. */
export const fileKey = (content: Hash) => `file/${content}` as StateKey<NotarisedDocument>;

/** Stored under `file/<SHA-256 of the content>` for ever, so that a file without this document was never notarised. */
export interface NotarisedDocument {
  /** One for each organisation, oldest first. */
  readonly marks: readonly {
    readonly org: OrgId;
    readonly member: string;
    readonly leaf: LeafIndex;
    readonly timeMs: number;
  }[];
}
