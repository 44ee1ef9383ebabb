import { expect, test } from 'vitest';
import { outdatedChanges } from '../../../../src/review/context/outdated.ts';
import type { ChainReader } from '../../../../src/client/reader.ts';
import { applied, chainOf, leading } from '../../modules/admission/results/results.ts';

test('a voter is warned that the object has changed since, so that an approval would not count', async () => {
  const chain = chainOf();
  const reader = {
    state: (keys: readonly string[]) =>
      Promise.resolve({ values: new Map(keys.map((key) => [key, chain.app.stateGet(key)])) }),
  } as unknown as ChainReader;
  const outdated = (id: number) =>
    outdatedChanges(reader, { proposal: chain.proposal(id), details: chain.app.gatheredDetails(id) });
  applied(chain, leading({ to: 'v1' }));
  const id = chain.review(leading({ to: 'v2' })).result.proposal as number;
  expect(await outdated(id)).toEqual({ changes: [], isAll: false });
  applied(chain, leading({ to: 'v1 with a fix' }));
  expect(await outdated(id)).toMatchObject({ changes: [{ resource: 'deployments', name: 'web' }], isAll: true });
});
