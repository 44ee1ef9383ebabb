import { describe, expect, it } from 'vitest';
import { Joining } from '../../../../src/replica/signing/joining.ts';
import type { Hash } from '../../../../src/types/brand.ts';
import { validatorOf } from '../../state-machine/test-chain.ts';

/** The heights for which a joiner reports its result, while its peers are always `ahead` heights above it. */
async function saidWhile(ahead: number): Promise<readonly number[]> {
  const validator = validatorOf('alpha');
  const said: number[] = [];
  let height = 100;
  const joining = new Joining({
    self: validator.id,
    app: {
      joiners: () => [{ validator }],
      info: () => ({ height }),
      headerOf: () => ({ appHash: 'ab'.repeat(32) as Hash }),
    } as never,
    connected: () => [],
    catchingUpTo: () => height + ahead,
    publish: async (join) => said.push(join.height),
  });
  for (; height < 104; height += 1) await joining.check();
  return said;
}

describe('P8: an admitted organisation becomes a validator', () => {
  it('although the chain works without a pause and its store takes longer than a height', async () => {
    expect(await saidWhile(3)).toEqual([100, 101, 102, 103]);
  });

  it('and does not report what it has while it is far behind', async () => {
    expect(await saidWhile(500)).toEqual([]);
  });
});
