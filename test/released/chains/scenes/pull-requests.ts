import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import type { Recorder, Scene } from '../recorder.ts';

function twoPushes(chain: Recorder): void {
  const change = chain.change();
  for (const digit of ['1', '2']) {
    const source = { url: 'https://git.example.org/shop/pull/7', commit: digit.repeat(40) };
    chain.must(chain.propose('alpha', [change], { source }));
    chain.must(chain.withdraw('alpha', chain.approve(chain.newest)));
  }
}

export const PULL_REQUESTS: readonly Scene[] = [
  { name: 'a pull request gives up its approvals', since: SINCE_VERSION.pullRequests, play: twoPushes },
];
