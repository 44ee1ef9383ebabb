import { timeOf } from '../../../../src/client/time-text.ts';
import { fileKey } from '../../../../src/modules/notary/state-keys.ts';
import type { Hash } from '../../../../src/types/brand.ts';
import { documentOf } from '../../../../src/review/chain/state-documents.ts';

/** Who has notarised a file, from a proven state; empty if it is proven that nobody has. */
export function notarisedIn(values: ReadonlyMap<string, Uint8Array | undefined>, content: Hash): readonly Notarised[] {
  const { marks } = documentOf(values, fileKey(content)) ?? { marks: [] };
  return marks.map(({ org, member, leaf, timeMs }) => ({
    org,
    member,
    record: leaf,
    time: timeOf(timeMs),
  }));
}

export function notarisedText(notarised: readonly Notarised[]): string {
  return notarised.map(({ org, member, record, time }) => `${org}/${member} on ${time} (record ${record})`).join(', ');
}

/** An organisation that notarised a file, with its first record of it. */
export interface Notarised {
  readonly org: string;
  readonly member: string;
  readonly record: number;
  readonly time: string;
}
