import fc from 'fast-check';
import { expect, test } from 'vitest';
import { SINCE_VERSION } from '../../../src/types/rules.ts';
import { lives } from '../../life/acts.ts';
import { live } from '../../life/life.ts';
import { StateMachineWorld } from './state-machine-world.ts';

/** Its first lives break all four claims. After a change of the acts, look for another such seed. */
const SEED = 5;

test('random lives find the known faults of rules 9', async () => {
  const found = new Set<string>();
  for (const life of fc.sample(lives(14, false), { seed: SEED, numRuns: 10, unbiased: true })) {
    const { violations } = await live(new StateMachineWorld(SINCE_VERSION.grants), life);
    for (const { claim, kind } of violations) found.add(`${claim}: ${kind}`);
  }
  expect([...found]).toEqual(
    expect.arrayContaining([
      'promised: the review has no rollback to an approval (agent)',
      'promised: roll back is refused (web)',
      'nothing else: apply: the time of the restart is other text',
      'nothing else: repair drift: it undoes a write that no record explains',
      'nothing else: repair drift: the user is no deployer',
      'nothing else: retry: another state is accepted',
      'nothing else: retry: it lists no grants',
      'nothing else: roll back: the user may not roll back',
      'no surprise: Helm storage: it outlasts the deadlines, and who-can does not list the user',
      'one truth: the state of a ratification is not accepted (db)',
    ]),
  );
});
