import type { ObjectsReview } from '../../../../src/review/objects/objects-review.ts';
import { draftHeading } from '../../../../src/review/proposal/heading.ts';
import type { Review } from '../../../../src/review/review.ts';

/** The review of an open proposal that says nothing but what it changes. */
export const asReview = ({ counts: _counts, remarks, ...objects }: ObjectsReview): Review => ({
  proposal: {
    id: 7,
    type: 'change',
    state: 'OPEN',
    execution: 'OPEN',
    outcome: '',
    cluster: 'prod',
    electors: ['acme', 'beta'],
    waitingFor: ['acme/bob'],
  },
  isFull: false,
  heading: draftHeading(),
  context: [],
  ...objects,
  comments: [],
  configuration: [],
  rights: [],
  unchecked: [],
  notes: remarks,
  termsHash: null,
  obstacle: null,
});
