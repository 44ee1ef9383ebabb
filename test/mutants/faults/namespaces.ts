import type { Fault } from '../fault.ts';

/** What passes without votes in a governed namespace is no more than its voters saw. */
export const namespaceFaults: readonly Fault[] = [
  {
    fault: 'One observer adopts a baseline.',
    file: 'src/modules/baselines/baseline-report.ts',
    find: 'attested.orgs.length < observersNeeded(x.validators.length, cluster)',
    replace: 'attested.orgs.length < 1',
    test: 'test/unit/modules/baselines/baseline.test.ts',
  },
  {
    fault: "A Secret of any type is free under Helm's name.",
    file: 'src/governance/match.ts',
    find: 'matchesAnyGlob(types, change.secretType)',
    replace: 'types.length > 0',
    test: 'test/unit/governance/traits.test.ts',
  },
];
