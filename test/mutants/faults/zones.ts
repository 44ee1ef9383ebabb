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
];
