import type { Fault } from '../fault.ts';

/** What add-ons may do without votes gives nobody else a way round them. */
export const addOnFaults: readonly Fault[] = [
  {
    fault: "An add-on's status report may change the annotations of any kind.",
    file: 'src/change/status-report.ts',
    find: 'kind === ANNOTATED',
    replace: 'true',
    test: 'test/unit/change/status-report.test.ts',
  },
  {
    fault: "Impersonating an add-on's account counts as having its token.",
    file: 'src/change/traits.ts',
    find: 'review.hasUserUid && ',
    replace: '',
    test: 'test/unit/change/status-report.test.ts',
  },
  {
    fault: "An add-on's right to objects includes token Secrets.",
    file: 'src/governance/rights.ts',
    find: "secretType === TOKEN_SECRET ? 'tokens' : 'objects'",
    replace: "'objects'",
    test: 'test/unit/governance/rights.test.ts',
  },
  {
    fault: "For an add-on's mutator, a policy yields to an older one that asks for fewer votes.",
    file: 'src/governance/match.ts',
    find: 'haveSameTerms(spec, older.spec)',
    replace: 'true',
    test: 'test/unit/governance/second-namespace.test.ts',
  },
];
