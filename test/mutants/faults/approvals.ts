import type { Fault } from '../fault.ts';

const tally = 'test/unit/governance/tally.test.ts';
const voting = 'test/unit/modules/proposals/voting.test.ts';
const admission = 'test/unit/modules/admission/admission.test.ts';
const bundle = 'test/unit/modules/proposals/bundle.test.ts';
const grants = 'test/unit/modules/admission/grants/grants.test.ts';
const results = 'test/unit/modules/admission/results/results.test.ts';

/** A change needs the votes that its policies require, and an approval admits only that change. */
export const approvalFaults: readonly Fault[] = [
  {
    fault: "The author's organisation votes on its own change.",
    file: 'src/governance/author.ts',
    find: 'authorOrgs(proposal).has(org)',
    replace: "authorOrgs(proposal).has('' as OrgId)",
    test: tally,
  },
  {
    fault: 'One approval too few is enough.',
    file: 'src/governance/tally.ts',
    find: 'met: approvedBy.length >= requirement.approvals &&',
    replace: 'met: approvedBy.length + 1 >= requirement.approvals &&',
    test: tally,
  },
  {
    fault: 'One of several policies is enough.',
    file: 'src/governance/tally.ts',
    find: 'counts.every((count) => count.met)',
    replace: 'counts.some((count) => count.met)',
    test: tally,
  },
  {
    fault: 'A required organisation may be missing.',
    file: 'src/governance/tally.ts',
    find: ' && missingOrgs.length === 0',
    replace: '',
    test: tally,
  },
  {
    fault: 'A veto is ignored.',
    file: 'src/governance/tally.ts',
    find: 'if (counts.some((count) => count.vetoed)) return',
    replace: 'if (counts.length < 0) return',
    test: tally,
  },
  {
    fault: 'The earliest ballot of an organisation counts instead of the newest.',
    file: 'src/governance/tally.ts',
    find: 'b.leaf - a.leaf',
    replace: 'a.leaf - b.leaf',
    test: tally,
  },
  {
    fault: 'A ballot counts for other terms than those that were signed.',
    file: 'src/modules/proposals/ballot.ts',
    find: 'if (termsHash !== proposal.termsHash) throw',
    replace: 'if (termsHash.length === 0) throw',
    test: voting,
  },
  {
    fault: 'An approval is added after the first use.',
    file: 'src/modules/proposals/ballot.ts',
    find: 'if (isTooLate) throw',
    replace: 'if (isTooLate && id < 0) throw',
    test: voting,
  },
  {
    fault: 'An approval serves a second object.',
    file: 'src/modules/admission/reservation.ts',
    find: 'leaseHolds && isSameObject && isReusable',
    replace: 'leaseHolds && isReusable',
    test: admission,
  },
  {
    fault: 'An approval is used again after its change was reported as stored.',
    file: 'src/modules/admission/reservation.ts',
    find: ' && attemptsOf(use).every((one) => one.persistedBy.length === 0)',
    replace: '',
    test: admission,
  },
  {
    fault: 'An approval is not reserved when it is used.',
    file: 'src/modules/admission/mutation.ts',
    find: 'reserve(x, proposal, index, attestation, leaf, matched);',
    replace: '',
    test: admission,
  },
  {
    fault: 'One observer alone can spend or free an approval.',
    file: 'src/execution/active-config.ts',
    find: 'faultyMax(validators) + 1',
    replace: 'faultyMax(validators)',
    test: admission,
  },
  {
    fault: 'A policy that the proposer left out is not required.',
    file: 'src/modules/admission/approval-status.ts',
    find: ' || !coversPolicies(proposal.requirements, matched)) {',
    replace: ') {',
    test: bundle,
  },
  {
    fault: 'A replaced result stays approved for ever.',
    file: 'src/modules/admission/legacy/without-grants.ts',
    find: 'isRecent ? approved : approved.slice(0, 1)',
    replace: 'approved',
    test: results,
  },
  {
    fault: 'The closed route admits a write without a quorum.',
    file: 'webhook/handle.ts',
    find: "route === 'open' && ",
    replace: '',
    test: 'test/unit/webhook/open-route.test.ts',
  },
  {
    fault: 'A busy chain counts as an outage, so load lets a governed write pass.',
    file: 'webhook/ledger/outage-detector.ts',
    find: ' && this.#deps.lacksWitness(attestation)',
    replace: '',
    test: 'test/unit/webhook/ledger/open-zone.test.ts',
  },
  {
    fault: 'A bystander may use the grants of a deployer.',
    file: 'src/modules/admission/grants/rights.ts',
    find: 'if (user !== undefined && user !== attributes.user) return false;',
    replace: 'if (user !== undefined) return true;',
    test: grants,
  },
  {
    fault: 'A rollback deletes an object that its release only claimed to create.',
    file: 'src/modules/admission/grants/progress.ts',
    find: 'absentAt(witnessed, change.attributes) >= leaf',
    replace: 'true',
    test: grants,
  },
  {
    fault: 'Drift repair undoes a write that no record explains.',
    file: 'src/modules/admission/results/undone-repairs.ts',
    find: 'if (!isExplained(request, state, base)) return false;',
    replace: '',
    test: 'test/unit/modules/admission/rights/repair.test.ts',
  },
  {
    fault: 'Each write of a deployer restarts the time for a rollback.',
    file: 'src/modules/admission/grants/rollout.ts',
    find: 'rollout !== undefined && rollout.clockMs === undefined',
    replace: 'rollout !== undefined',
    test: 'test/unit/modules/admission/rights/roll-back.test.ts',
  },
  {
    fault: 'An approval can be used before its window.',
    file: 'src/modules/admission/grants/window.ts',
    find: 'timeMs < (grants.notBeforeMs ?? 0)',
    replace: 'false',
    test: 'test/unit/modules/admission/grants/windows.test.ts',
  },
  {
    fault: 'Continuing an incident hides its earlier changes from the ratification.',
    file: 'src/modules/emergency/opening.ts',
    find: '(open ?? waiting)?.uses',
    replace: 'open?.uses',
    test: 'test/unit/modules/emergency/incident.test.ts',
  },
];
