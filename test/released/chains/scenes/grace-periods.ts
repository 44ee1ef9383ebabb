import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { Pod } from '../../../unit/modules/admission/grants/pod.ts';
import { NEEDS_VOTES } from '../../../unit/modules/admission/grants/shop.ts';
import { policyFor, type Recorder, type Scene } from '../recorder.ts';

/** The approval of an ordinary deletion admits no forced one, which then gets its own. */
function forcedDeletion(chain: Recorder): void {
  const name = chain.fresh('forced');
  const spec = policyFor('*', { match: [{ names: [name] }], binding: 'result' });
  chain.decide({ type: 'policy-put', name, spec, replaces: null });
  const pod = new Pod(chain, name);
  pod.voted(pod.creation({ containers: [], nodeName: 'one', terminationGracePeriodSeconds: 600 }));
  const within = (gracePeriodSeconds: number) => pod.deletion({ gracePeriodSeconds });
  pod.approve(within(600));
  chain.must(pod.ask(within(1)), NEEDS_VOTES);
  chain.must(pod.ask(within(900)), 'apply');
  pod.report();
  pod.voted(within(0));
  const { digest } = chain.policies().find((policy) => policy.name === name)!;
  chain.decide({ type: 'policy-delete', name, replaces: digest });
}

export const GRACE_PERIODS: readonly Scene[] = [
  { name: 'a forced deletion', since: SINCE_VERSION.gracePeriods, play: forcedDeletion },
];
