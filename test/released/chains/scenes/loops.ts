import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { changeOf } from '../../../unit/state-machine/test-chain.ts';
import type { Recorder, Scene } from '../recorder.ts';

/** Each attempt replaces the last, except one that was claimed and one that has come back. */
function loopingController(chain: Recorder): void {
  const name = chain.fresh('synced');
  const refused = (time: number): number =>
    chain.review(changeOf(`${name} at ${time}`, { name, user: 'system:serviceaccount:ops:sync' })).result.proposal ?? 0;
  const claimed = refused(1);
  chain.must(chain.claim('alpha', claimed));
  const later = [2, 3, 2, 4].map(refused);
  const states = [claimed, ...later].map((id) => chain.proposal(id).state);
  chain.must(states.join(' '), 'OPEN SUPERSEDED SUPERSEDED OPEN OPEN');
}

export const LOOPS: readonly Scene[] = [
  { name: 'a looping controller', since: SINCE_VERSION.loopingControllers, play: loopingController },
];
