import type { Fault } from '../fault.ts';

const RULES = 'src/modules/committee/replicas.ts';
const RULES_TEST = 'test/unit/modules/committee/replicas.test.ts';

/** Replicas add no vote, and nobody but the company's own node adds a validator. */
export const replicaFaults: readonly Fault[] = [
  {
    fault: 'A transaction key alone chooses the keys of a replica.',
    file: RULES,
    find: 'if (!x.chain.verifyEd25519(voteKey,',
    replace: 'if (false && !x.chain.verifyEd25519(voteKey,',
    test: RULES_TEST,
  },
  {
    fault: 'A replica leaves without a vote.',
    file: RULES,
    find: 'if (isWanted(x.docs, leaver))',
    replace: 'if (isWanted(x.docs, leaver) && false)',
    test: RULES_TEST,
  },
  {
    fault: 'A second company is admitted beside replicas.',
    file: RULES,
    find: ' || isCompanyJoining)',
    replace: ' && isCompanyJoining)',
    test: RULES_TEST,
  },
  {
    fault: 'A replica that joins becomes an organisation.',
    file: 'src/modules/committee/validator-change.ts',
    find: 'replicaNumber(admitted.validator) > 0',
    replace: 'replicaNumber(admitted.validator) > 9',
    test: RULES_TEST,
  },
  {
    fault: 'A replica leaves while the one that stays is down.',
    file: 'src/replica/signing/replica-changes.ts',
    find: 'absent.some((one) => !unwanted.includes(one))',
    replace: 'absent.some(() => false)',
    test: 'test/unit/replica/signing/replica-changes.test.ts',
  },
];
