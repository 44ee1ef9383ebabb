import type { FoundObject } from '../../../../../src/modules/findings/types.ts';
import { foundContents } from '../../findings/found-content.ts';
import { objectKeyOf, type Bypass } from '../approvals/bypasses.ts';
import { changeWords } from './change-words.ts';
import type { Content, RowContext } from './row.ts';

const NO_DIFF = '(no diff is available)';

/** What the writes without a record made of an object. */
export async function bypassContent(context: RowContext, { finding, writes, last }: Bypass): Promise<Content> {
  const identity = finding.kind === 'unattributed' ? await context.identity() : undefined;
  if (identity === undefined) return { change: [] };
  const isMeant = (one: FoundObject): boolean =>
    objectKeyOf(one) === objectKeyOf(last) && writes.some((write) => write.resourceVersion === one.resourceVersion);
  const contents = await foundContents(context.session, identity, finding, isMeant);
  const diff = contents.length === 0 ? [NO_DIFF] : contents.flatMap((one) => one.diff ?? [NO_DIFF]);
  const change = contents
    .flatMap((one) => one.change ?? [])
    .flatMap(({ body, paths }) =>
      changeWords({ ...last, operation: body.whole.operation, subresource: '', paths }, body),
    );
  return { change, ...(context.withDiffs && { diff }) };
}
