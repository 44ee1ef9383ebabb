import type { ShownJson } from '../../../src/review/proposal/shown-json.ts';
import type { Playground } from '../../../tools/playground/playground.ts';

type Asking = [playground: Pick<Playground, 'chain'>, member: string | null, id: number | string, ...flags: string[]];

/** A proposal as this member gets it from `show -o json`, or with null as somebody without a key. */
export async function shownProposal(...[playground, member, id, ...flags]: Asking): Promise<ShownJson> {
  const { code, stdout, stderr } = await playground.chain(member, ['show', `proposal/${id}`, '-o=json', ...flags]);
  if (code !== 0) throw new Error(`show proposal/${id} failed: ${stderr}`);
  return JSON.parse(stdout) as ShownJson;
}

/** Its review, in which each sentence is a string. */
export const reviewOf = async (...asking: Asking): Promise<ShownJson['voterReview']> =>
  (await shownProposal(...asking)).voterReview;

/** Of risks, remarks, rights or the fields of a heading. */
export const kindsOf = (items: readonly { readonly kind?: string }[]): readonly (string | undefined)[] =>
  items.map(({ kind }) => kind);
