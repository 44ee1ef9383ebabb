import { describe, expect, test } from 'vitest';
import { checkOperators } from '../../../../src/review/configuration/clusters/operator-exemptions.ts';
import { PLATFORMS } from '../../../../cmd/kubectl-chain/configuration/cluster-records/platforms.ts';

describe('exemptions for the control plane of a platform', () => {
  test.each(PLATFORMS.map(({ name, operators = [] }) => [name, operators] as const))('%s: the chain accepts them', (_name, operators) => {
    expect(() => checkOperators(operators)).not.toThrow();
    for (const { reason } of operators) expect(reason).not.toBe('');
  });
}); // prettier-ignore
