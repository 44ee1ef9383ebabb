import { describe, expect, it } from 'vitest';
import type { CometNode } from '../../../../src/modules/engine/types.ts';
import { Departures, IdLimit, nextDials, partnerOf, reportedPeers } from '../../../../src/replica/cometbft/peers.ts';

const report = (...addresses: string[]): CometNode => ({ nodeId: '', addresses, voteKeyIn: 'node' });

describe('the peers of CometBFT, as validators report them', () => {
  it('never include this node, whoever reports its id', () => {
    const { addresses, ids } = reportedPeers([report('a@a:1', 'own@liar:1'), report('a@a:1')], 'own', 0);
    expect([addresses, [...ids]]).toEqual([['a@a:1'], ['a']]);
  });

  it('are dialled at their true address even if a liar reports their id first', () => {
    const addresses = ['a@liar:1', 'a@liar:2', 'b@b:1', 'a@a:1', 'c@c:1'];
    expect([0, 1, 2].map((turn) => nextDials(addresses, ['c'], turn))).toEqual([
      ['a@liar:1', 'b@b:1'],
      ['a@liar:2', 'b@b:1'],
      ['a@a:1', 'b@b:1'],
    ]);
  });

  it('are worth a restart only when somebody has left', () => {
    const departures = new Departures();
    const admitted = ['ab', 'abc', 'abc', 'ac', 'ac', 'acb'];
    expect(admitted.map((keys) => departures.count(keys.split('')))).toEqual([0, 0, 0, 1, 1, 1]);
  });

  it('can be tried one at a time: partners choose each other, and each meets all', () => {
    const members = ['a', 'b', 'c', 'd'];
    for (const self of members) {
      const partners = [7, 8, 9, 10].map((turn) => partnerOf(members, self, turn) ?? '');
      expect(partners.toSorted()).toEqual(members);
      expect(partners.map((partner, i) => partnerOf(members, partner, 7 + i))).toEqual(members.map(() => self));
    }
  });

  it('get only some ids for each validator, which takes none from another one', () => {
    const limit = new IdLimit();
    const admitted = Array.from({ length: 100 }, (_, i) => limit.apply('liar', report(`${i}@liar:1`)).addresses);
    expect(admitted.flat()).toHaveLength(16);
    expect(limit.apply('liar', report('0@moved:1')).addresses).toEqual(['0@moved:1']);
    expect(limit.apply('honest', report('99@honest:1')).addresses).toEqual(['99@honest:1']);
  });
});
