/** A right in the whole cluster needs the same entry in every policy, and a review says it once. */
import type { ChangeReview } from './change-review.ts';

/** Only if the order of the changes cannot matter: each is about the exemptions of another policy. */
export function joinAlikeExemptions(reviews: readonly ChangeReview[]): readonly ChangeReview[] {
  const policies = new Set(reviews.flatMap(({ exemptionsOf }) => exemptionsOf ?? []));
  if (reviews.length < 2 || policies.size < reviews.length) return reviews;
  const said = new Set<string>();
  // An indented note continues the one before it.
  const isNew = (note: string): boolean => note.startsWith(' ') || (!said.has(note) && Boolean(said.add(note)));
  const groups = Map.groupBy(reviews, ({ weakenings, diff }) => JSON.stringify([weakenings, diff]));
  return [...groups.values()].map((alike) => ({
    ...(alike[0] as ChangeReview),
    ...(alike.length > 1 && {
      title: `change the exemptions of policies ${alike.map(({ exemptionsOf }) => exemptionsOf).join(', ')}`,
    }),
    warnings: [...new Set(alike.flatMap(({ warnings }) => warnings))],
    // Without --policy, one command removes the exemption from all of them.
    notes: alike
      .flatMap(({ notes, exemptionsOf }) =>
        notes.map((note) => note.replace(` --policy ${exemptionsOf} --remove`, ' --remove')),
      )
      .filter(isNew),
  }));
}
