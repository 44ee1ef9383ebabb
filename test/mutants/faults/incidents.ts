import type { Fault } from '../fault.ts';

const test = 'test/unit/modules/emergency/incident.test.ts';

export const incidentFaults: readonly Fault[] = [
  {
    fault: 'Extensions give an incident more than its 50 changes.',
    file: 'src/modules/emergency/opening.ts',
    find: 'Math.min(asked.usesLeft, limits.uses)',
    replace: 'asked.usesLeft',
    test,
  },
  {
    fault: 'Continuing an incident hides its earlier changes from the ratification.',
    file: 'src/modules/emergency/opening.ts',
    find: '(open ?? waiting)?.uses',
    replace: 'open?.uses',
    test,
  },
  {
    fault: 'Continuing an incident erases an objection.',
    file: 'src/modules/emergency/incident.ts',
    find: "choice !== 'reject'",
    replace: 'true',
    test,
  },
  {
    fault: 'An incident covers token Secrets.',
    file: 'src/governance/emergency.ts',
    find: '[TOKEN_SECRET, HELM_RELEASE]',
    replace: '[HELM_RELEASE]',
    test,
  },
];
