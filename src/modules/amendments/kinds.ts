import { eraseBody } from './erasure.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { amendRecord } from './amendment.ts';
import type { ConfigKinds } from '../../execution/execution.ts';

export const transactions = {};

export const configChanges = {
  tombstone: {
    since: 1,
    comesIntoForce: 'after-delay',
    voters: 'all',
    requiredOrgs: 'none',
    isAlone: false,
    apply: eraseBody,
  },
  'amendment-put': {
    since: SINCE_VERSION.amendments,
    comesIntoForce: 'after-delay',
    voters: 'all',
    requiredOrgs: 'none',
    isAlone: false,
    apply: amendRecord,
  },
} satisfies Partial<ConfigKinds>;

export const dueTransitions = {};
