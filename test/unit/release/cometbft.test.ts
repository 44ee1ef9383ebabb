import { describe, expect, it } from 'vitest';
import { checkBuiltFrom } from '../../../tools/release/cometbft.ts';

const recorded = [
  '/cache/cometbft: go1.26.1',
  '\tpath\tgithub.com/cometbft/cometbft/cmd/cometbft',
  '\tmod\tgithub.com/cometbft/cometbft\tv0.38.27\th1:AA=',
  '\tdep\tgolang.org/x/net\tv0.1.0\th1:AA=',
  '\tbuild\tGOARCH=amd64',
];
const built = ['go1.26.1', 'github.com/cometbft/cometbft v0.38.27', 'golang.org/x/net v0.1.0'];

describe('a cached CometBFT', () => {
  it('is released if it was built from the pinned modules, with this version of Go', () => {
    expect(() => checkBuiltFrom('/cache/cometbft', recorded, built)).not.toThrow();
  });

  it.each([
    [0, 'go1.26.10'],
    [1, 'github.com/cometbft/cometbft v0.38.28'],
    [2, 'golang.org/x/net v0.1.1'],
  ])('is refused if its part %i is older than %s', (at, newer) => {
    const check = (): void => checkBuiltFrom('/cache/cometbft', recorded, built.with(at, newer));
    expect(check).toThrow(`/cache/cometbft was not built with ${newer}: delete it`);
  });
});
