import { yamlDiff, type ChangeOf, type PartialReview } from '../change-review.ts';

export function reviewStore({ type: _type, ...definition }: ChangeOf<'store-put'>): PartialReview {
  return {
    weakenings: [
      'every organisation can read all Secrets of the cluster, and write any object that no policy governs',
      'without a quorum the cluster can neither be read nor written, and tickets do not work',
    ],
    notes: [
      'no vote can undo this',
      definition.importSha256 === undefined
        ? 'the store starts empty'
        : 'the store starts with the objects in the import file that has this hash. Nothing checks these objects, so run `chain-node store import` yourself and compare the hashes',
    ],
    diff: yamlDiff(undefined, definition),
  };
}
