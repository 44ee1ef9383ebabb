import type { Plain, ShownJson } from '../../../src/review/proposal/shown-json.ts';
import type { Review } from '../../../src/review/review.ts';
import type { Playground } from '../../../tools/playground/playground.ts';

/** The review of a proposal as this member gets it, or with null as somebody without a key. Each sentence in it is a string. */
export async function reviewOf(
  playground: Pick<Playground, 'chain'>,
  member: string | null,
  id: number | string,
  ...flags: readonly string[]
): Promise<Plain<Review>> {
  const { code, stdout, stderr } = await playground.chain(member, ['show', `proposal/${id}`, '-o=json', ...flags]);
  if (code !== 0) throw new Error(`show proposal/${id} failed: ${stderr}`);
  return (JSON.parse(stdout) as ShownJson).voterReview;
}

/** Of risks, remarks, rights or the fields of a heading. */
export const kindsOf = (items: readonly { readonly kind?: string }[]): readonly (string | undefined)[] =>
  items.map(({ kind }) => kind);
