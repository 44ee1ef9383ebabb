import type { Fault } from '../fault.ts';

/** The gate fails closed for all that a policy can reach, and nobody narrows it unnoticed. */
export const zoneFaults: readonly Fault[] = [
  {
    fault: 'The deletion of a governed namespace is in the open zone.',
    file: 'src/governance/zone.ts',
    find: "hasOperation(selector, 'DELETE') && !isClusterScoped(selector)",
    replace: "hasOperation(selector, 'DELETE') && isClusterScoped(selector)",
    test: 'test/unit/governance/zone.test.ts',
  },
  {
    fault: 'Observers accept a gate with a larger recovery set.',
    file: 'src/governance/scope-order.ts',
    find: 'outer.recovery.every(',
    replace: 'outer.recovery.some(',
    test: 'test/unit/change/gate/installed-hook.test.ts',
  },
  {
    fault: 'One observer confirms a zone.',
    file: 'src/modules/findings/scope-periods.ts',
    find: 'observersNeeded(x.validators.length, cluster) - 1',
    replace: 'observersNeeded(1, cluster) - 1',
    test: 'test/unit/modules/findings/scope-periods.test.ts',
  },
];
